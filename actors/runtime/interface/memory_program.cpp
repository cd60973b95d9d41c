#include "actors/runtime/interface/memory_program.hpp"
#include "actors/runtime/interface/files.hpp"
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>

namespace troupe::actors::runtime {

memory_program::memory_program(const char* name, std::string_view bytes) {
  constexpr unsigned executable = 0x10; // MFD_EXEC, which kernels before 6.3 do not know.
  memory_.reset(::memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING | executable));
  if (!memory_) memory_.reset(::memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING));
  const int file = memory_.number();
  if (file < 0 || ::write(file, bytes.data(), bytes.size()) != std::ssize(bytes) || ::fchmod(file, 0555) != 0 ||
      ::fcntl(file, F_ADD_SEALS, F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE) != 0)
    created_ = files::errno_failure(fmt::format("create the in-memory {} binary", name));
}

error_or<> memory_program::link_from(const std::string& path) const {
  if (!created_) return created_;
  const auto target = fmt::format("/proc/{}/fd/{}", ::getpid(), memory_.number());
  std::error_code ignored;
  if (std::filesystem::read_symlink(path, ignored) == target) return {};
  std::filesystem::remove(path, ignored);
  if (::symlink(target.c_str(), path.c_str()) != 0) return files::errno_failure("symlink " + path);
  return {};
}

} // namespace troupe::actors::runtime
