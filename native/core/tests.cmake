# The level that stands in for AVX-512 is the slowest to build and to run. Tests do without it where
# they have the real one, and in an emulator, whose host has one or the other.
if(avx512 IN_LIST levels AND NOT CMAKE_CROSSCOMPILING)
  include(CheckCXXSourceRuns)
  check_cxx_source_runs("int main() { return !__builtin_cpu_supports(\"avx512f\"); }" RUNS_AVX512)
endif()
add_library(testing STATIC core/testing/level_pairs.cc)
target_link_libraries(testing PUBLIC core)
# Vectors wider than the target's; many small loops, which -O3 compiles for minutes.
target_compile_options(testing PRIVATE -O1 -Wno-psabi)
if(RUNS_AVX512 OR CMAKE_CROSSCOMPILING)
  add_test(NAME syntax_wide COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -fsyntax-only -Wno-psabi
    -I${CMAKE_SOURCE_DIR}/core ${CMAKE_SOURCE_DIR}/core/testing/level_wide.cc)
else()
  target_sources(testing PRIVATE core/testing/level_wide.cc)
  target_compile_definitions(testing PUBLIC GANGLION_WIDE_LEVEL)
endif()

foreach(name cpu/matmul cpu/bf16_matmul cpu/casts cpu/convolutions cpu/shard_matmul cpu/elementary cpu/rows cpu/optimizers cpu/attention
    cpu/map cpu/map_rows cpu/softmax cpu/program cpu/program_refusals cpu/program_fuzz
    cpu/program_operands cpu/pieces cpu/interrupt cpu/epilogue cpu/trailing_update
    device/device thread/lanes)
  string(REPLACE "/" "_" target "${name}_test")
  add_executable(${target} core/${name}_test.cc)
  target_link_libraries(${target} PRIVATE testing)
  add_test(NAME ${target} COMMAND ${target})
endforeach()

if(CMAKE_SYSTEM_NAME STREQUAL Linux AND NOT CMAKE_CROSSCOMPILING)
  include(core/testing/cuda/fakes.cmake)
  add_executable(cuda_driver_test core/cuda/driver_test.cc)
  target_link_libraries(cuda_driver_test PRIVATE testing)
  target_compile_definitions(cuda_driver_test PRIVATE FAKES="${CMAKE_CURRENT_BINARY_DIR}/fakes/")
  add_test(NAME cuda_driver_test COMMAND cuda_driver_test)
endif()

# These measure how late a thread is.
set_tests_properties(cpu_interrupt_test thread_lanes_test PROPERTIES RUN_SERIAL ON LABELS timed)

# One test asks for more memory than there is and wants the refusal.
set_tests_properties(cpu_program_test PROPERTIES
  ENVIRONMENT ASAN_OPTIONS=allocator_may_return_null=1)

# KERNELS-H2, on the objects themselves. Sanitizers add symbols of their own.
if(NOT GANGLION_SANITIZE AND CMAKE_NM)
  foreach(level IN LISTS levels)
    add_test(NAME symbols_${level} COMMAND ${CMAKE_COMMAND} -DNM=${CMAKE_NM}
      -DOBJECT=$<TARGET_OBJECTS:level_${level}> -P ${CMAKE_SOURCE_DIR}/core/symbols.cmake)
  endforeach()
endif()

# No test of results shows that the padding of CMakeLists.txt is gone.
if(GANGLION_PADS_JUMPS AND NOT GANGLION_SANITIZE AND CMAKE_OBJDUMP)
  foreach(level avx2 avx512)
    add_test(NAME jumps_${level} COMMAND ${CMAKE_COMMAND} -DOBJDUMP=${CMAKE_OBJDUMP}
      -DOBJECT=$<TARGET_OBJECTS:level_${level}> -P ${CMAKE_SOURCE_DIR}/core/jumps.cmake)
  endforeach()
endif()
