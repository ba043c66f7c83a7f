// Compares prototypes as a caller in machine code sees them, for src/cuda-abi.test.ts.
#pragma once

#include <cstdio>
#include <string_view>
#include <type_traits>

// What a header's macros make of a function's name.
#define SYMBOL_OF(name) std::string_view(TEXT_OF(name))
#define TEXT_OF(name) #name

// Whether two arguments have one size, and so has what they point to, where both say what that is.
template <typename A, typename B>
constexpr bool isAlike() {
  using ToA = std::remove_pointer_t<A>;
  using ToB = std::remove_pointer_t<B>;
  if constexpr (std::is_same_v<A, ToA> && std::is_same_v<B, ToB>) {
    return sizeof(A) == sizeof(B) && std::is_floating_point_v<A> == std::is_floating_point_v<B>;
  } else if constexpr (std::is_void_v<ToA> || std::is_void_v<ToB>) {
    return sizeof(A) == sizeof(B);  // an address of HIP is a void*
  } else if constexpr (!std::is_pointer_v<A> || !std::is_pointer_v<B>) {
    return false;
  } else if constexpr (requires { sizeof(ToA) + sizeof(ToB); }) {
    return isAlike<ToA, ToB>();
  } else {
    return std::is_class_v<ToA> && std::is_class_v<ToB>;  // handles
  }
}

template <typename R, typename... A, typename S, typename... B>
constexpr bool agree(R (*)(A...), S (*)(B...)) {
  if constexpr (sizeof...(A) != sizeof...(B)) return false;
  else return isAlike<R, S>() && (isAlike<A, B>() && ...);
}
