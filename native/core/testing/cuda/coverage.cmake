# The addon once more, with core/cuda counting its lines for gcov (tools/verify/coverage.mjs).
get_target_property(counted core SOURCES)
list(FILTER counted INCLUDE REGEX "^core/cuda/")
add_library(coverage SHARED EXCLUDE_FROM_ALL ${counted} $<TARGET_OBJECTS:ganglion_native>)
add_dependencies(coverage ganglion_native)
set_target_properties(coverage PROPERTIES PREFIX "" SUFFIX ".node"
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/counted)
target_compile_options(coverage PRIVATE -O0 --coverage)
target_link_libraries(coverage PRIVATE core --coverage)
