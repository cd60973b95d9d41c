#pragma once
#include "policies/text/error.hpp"
#include <initializer_list>

/// Shared libraries that are loaded on first use (docs/internals/decisions.md#linking).
namespace troupe::net {

struct imported_function {
  const char* name;
  void* pointer; ///< The address of the function pointer to set
};

/// Loads a library for the rest of the process, and sets the function pointers. Use it as a function's static variable,
/// which makes the load thread-safe and repeats it after a failure.
///
/// Never construct one in a thread that has entered an image's root directory, because it would load the image's code.
struct shared_library {
  /// Throws std::runtime_error if the library or one of the functions is missing.
  shared_library(const char* file, std::initializer_list<imported_function> functions);
};

} // namespace troupe::net

/// Declares a pointer that hides the C function in the current namespace. It is null until the library is loaded.
#define TROUPE_DECLARE_IMPORT(name) inline decltype(&::name) name = nullptr; // NOLINT(bugprone-macro-parentheses)
#define TROUPE_BIND_IMPORT(name) {#name, static_cast<void*>(&(name))},
