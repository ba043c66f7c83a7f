cmake_minimum_required(VERSION 3.18)
project(ganglion_native LANGUAGES CXX)

option(GANGLION_CORE_ONLY "Build the core and its tests, without Node" OFF)
option(GANGLION_SANITIZE "Address and undefined-behaviour sanitizers" OFF)

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)

# NUMERICS-N2: no compiler joins a product and a sum on its own.
add_compile_options(-Wall -Wextra -ffp-contract=off)
if(GANGLION_SANITIZE)
  # Lines are enough for a report. With -O3 -g the compiler takes twice as long.
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -O1 -g1)
  add_link_options(-fsanitize=address,undefined)
endif()

# KERNELS-H2: one file per instruction set, compiled alone.
set(levels scalar)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
  list(APPEND levels avx2 avx512 avx512bf16)
  set(avx2_flags -mavx2 -mfma)
  # Else gcc clears the description of each tile with `rep stos`, which Zen 3 is slow to begin.
  list(APPEND avx2_flags
    "$<$<CXX_COMPILER_ID:GNU>:-mmemset-strategy=vector_loop:512:noalign,libcall:-1:noalign>")
  # gcc's own AVX-512 header reads a vector before writing it, on purpose.
  set(avx512_flags -mavx512f -Wno-uninitialized -Wno-maybe-uninitialized)
  set(avx512bf16_flags ${avx512_flags} -mavx512bw -mavx512vl -mavx512bf16)
  # Else gcc puts the chains of a Group one after the other again. With 16 registers that is better.
  list(APPEND avx512_flags $<$<CXX_COMPILER_ID:GNU>:-fno-tree-ter>)
  # Else it computes the address of each row of a tile from the one before, in every step.
  list(APPEND avx512_flags $<$<CXX_COMPILER_ID:GNU>:-fno-tree-slsr>)
  # Skylake and its kin decode a loop anew in every round if one of its jumps touches a boundary of
  # 32 bytes (Intel's Jump Conditional Code erratum). A tile that lay so lost a seventh.
  include(CheckCXXCompilerFlag)
  set(padding -mbranches-within-32B-boundaries)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    set(padding -Wa,${padding})
  endif()
  check_cxx_compiler_flag(${padding} GANGLION_PADS_JUMPS)
  if(GANGLION_PADS_JUMPS)
    list(APPEND avx2_flags ${padding})
    list(APPEND avx512_flags ${padding})
  endif()
  # Only Linux is asked for the registers of AMX, and binutils know them from 2.36 on.
  include(CheckCXXSourceCompiles)
  check_cxx_source_compiles("int main() { asm(\"tilerelease\"); }" GANGLION_ASSEMBLES_AMX)
  if(GANGLION_ASSEMBLES_AMX AND CMAKE_SYSTEM_NAME STREQUAL Linux)
    list(APPEND levels amx)
    set(amx_flags ${avx512bf16_flags})
    add_compile_definitions(GANGLION_AMX)
  endif()
elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
  list(APPEND levels neon)
  # Before it has given out registers, gcc moves loads so far up that the sums of a tile spill.
  set(neon_flags $<$<CXX_COMPILER_ID:GNU>:-fno-schedule-insns>)
endif()
if(NOT GANGLION_SANITIZE)
  set(level_optimization -O3)
elseif(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # Without it gcc emits no vzeroupper, and after a wide level each call of fmaf by the scalar one
  # takes over 100 ns on Granite Rapids.
  set(level_optimization -fexpensive-optimizations)
endif()
set(level_objects)
foreach(level IN LISTS levels)
  add_library(level_${level} OBJECT core/cpu/level_${level}.cc)
  target_compile_options(level_${level} PRIVATE ${${level}_flags} ${level_optimization}
    -fno-exceptions)  # whose tables are symbols that linkers share
  set_target_properties(level_${level} PROPERTIES INTERPROCEDURAL_OPTIMIZATION OFF)
  list(APPEND level_objects $<TARGET_OBJECTS:level_${level}>)
endforeach()

add_library(core STATIC
  core/cpu/arenas.cc
  core/cpu/blocks.cc
  core/cpu/casts.cc
  core/cpu/convolutions.cc
  core/cpu/packs.cc
  core/cpu/decode.cc
  core/cpu/decode_map.cc
  core/cpu/dispatch.cc
  core/cpu/elements.cc
  core/cpu/epilogue.cc
  core/cpu/execute.cc
  core/cpu/form.cc
  core/cpu/heads.cc
  core/cpu/map_loop.cc
  core/cpu/pieces.cc
  core/cpu/pools.cc
  core/cpu/products.cc
  core/cpu/random.cc
  core/cpu/rows.cc
  core/cpu/shape_check.cc
  core/cpu/shapes.cc
  core/cpu/shards.cc
  core/cpu/views.cc
  core/cpu/window_shapes.cc
  core/cpu/windows.cc
  core/cpu/workspace.cc
  core/cuda/api.cc
  core/cuda/compiler.cc
  core/cuda/context.cc
  core/cuda/driver.cc
  core/cuda/gauge.cc
  core/cuda/graph.cc
  core/cuda/library.cc
  core/cuda/nvml.cc
  core/cuda/peer.cc
  core/cuda/platform.cc
  core/cuda/status.cc
  core/cuda/stream.cc
  core/device/channels.cc
  core/device/device.cc
  core/nccl/api.cc
  core/nccl/channel.cc
  core/opencl/api.cc
  core/opencl/context.cc
  core/opencl/driver.cc
  core/opencl/status.cc
  core/thread/lanes.cc
  core/thread/pin.cc
  core/vulkan/api.cc
  core/vulkan/batch.cc
  core/vulkan/binary.cc
  core/vulkan/context.cc
  core/vulkan/driver.cc
  core/vulkan/hardware.cc
  core/vulkan/instance.cc
  core/vulkan/kernel.cc
  core/vulkan/logical_device.cc
  core/vulkan/status.cc
  core/vulkan/timeline.cc
  ${level_objects})
target_include_directories(core PUBLIC core)
find_package(Threads REQUIRED)
target_link_libraries(core PUBLIC Threads::Threads ${CMAKE_DL_LIBS})
# Most files here are short, and their time is that of these headers.
set(headers <algorithm> <functional> <map> <memory> <optional> <stdexcept> <string>
  <unordered_map> <vector>)
target_precompile_headers(core PRIVATE ${headers})
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/generated/layouts.h)
  target_sources(core PRIVATE core/layouts.cc)
endif()

if(GANGLION_CORE_ONLY)
  enable_testing()
  include(core/tests.cmake)
else()
  add_library(ganglion_native SHARED
    binding/addon.cc binding/arguments.cc binding/cpu.cc binding/cuda.cc binding/device.cc binding/opencl.cc
    binding/thread.cc binding/vulkan.cc ${CMAKE_JS_SRC})
  set_target_properties(ganglion_native PROPERTIES PREFIX "" SUFFIX ".node")
  target_include_directories(ganglion_native PRIVATE ${CMAKE_JS_INC})
  target_compile_definitions(ganglion_native PRIVATE NAPI_VERSION=8)
  target_link_libraries(ganglion_native PRIVATE core ${CMAKE_JS_LIB})
  target_precompile_headers(ganglion_native PRIVATE ${headers})
  # GAUGE-1: Node unloads an addon with the last worker that has it, and a reading may go on.
  target_link_options(ganglion_native PRIVATE $<$<PLATFORM_ID:Linux>:LINKER:-z,nodelete>)
  # Not part of the package.
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/core/testing AND CMAKE_SYSTEM_NAME STREQUAL Linux)
    include(core/testing/cuda/fakes.cmake)
    include(core/testing/cuda/coverage.cmake)
    include(core/testing/vulkan/fakes.cmake)
  endif()
endif()
