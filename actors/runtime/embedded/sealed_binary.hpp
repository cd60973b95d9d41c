#pragma once
#include <fcntl.h>
#include <iterator>
#include <string_view>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::runtime {

/// Returns the descriptor of an executable file in memory that no process can change, or -1.
[[nodiscard]] inline int sealed_binary(const char* name, std::string_view content) {
  constexpr unsigned executable = 0x10; // MFD_EXEC, which kernels before 6.3 do not know.
  int file = ::memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING | executable);
  if (file < 0) file = ::memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
  if (file < 0 || ::write(file, content.data(), content.size()) != std::ssize(content) || ::fchmod(file, 0555) != 0 ||
      ::fcntl(file, F_ADD_SEALS, F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE) != 0)
    return -1;
  return file;
}

} // namespace troupe::actors::runtime
