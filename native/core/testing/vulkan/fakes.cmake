add_library(fake_vulkan SHARED ${CMAKE_CURRENT_LIST_DIR}/exhausted.cc)
set_target_properties(fake_vulkan PROPERTIES PREFIX "" OUTPUT_NAME exhausted
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/fakes/vulkan)
target_include_directories(fake_vulkan PRIVATE core)
target_link_libraries(fake_vulkan PRIVATE ${CMAKE_DL_LIBS})
