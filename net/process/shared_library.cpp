#include "net/process/shared_library.hpp"
#include <cstring>
#include <dlfcn.h>
#include <stdexcept>

namespace troupe::net {

shared_library::shared_library(const char* file, std::initializer_list<imported_function> functions) {
  const auto require = [file](void* found) {
    if (found) return found;
    const char* reason = ::dlerror();
    throw std::runtime_error(fmt::format("cannot load {}: {}; install the library, or reinstall and restart Troupe",
                                         file, reason ? reason : "unknown error"));
  };
  void* library = require(::dlopen(file, RTLD_NOW | RTLD_LOCAL));
  for (const auto& function : functions) {
    void* address = require(::dlsym(library, function.name));
    std::memcpy(function.pointer, static_cast<const void*>(&address), sizeof address);
  }
}

} // namespace troupe::net
