#include "actors/cluster/manifests/source.hpp"
#include "policies/text/error.hpp"
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <optional>
#include <set>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

namespace fs = std::filesystem;

/// The files are applied with full permissions, so only a trusted owner may be able to change them. The group root is
/// no exception: its members need not be root, and an ACL that lets another user write also shows as the group's bit.
bool is_trusted(const struct stat& status) {
  return (status.st_uid == ::geteuid() || status.st_uid == 0) && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

/// A user who can write to a directory can add a link to any trusted file. Returns the first such directory, if any.
std::optional<fs::path> untrusted_directory(fs::path directory, const fs::path& relative_file) {
  for (const auto& name : relative_file) {
    if (struct stat status{}; ::stat(directory.c_str(), &status) != 0 || !is_trusted(status)) return directory;
    directory /= name;
  }
  return std::nullopt;
}

error_or<std::string> read_trusted_manifest(const fs::path& root, const fs::path& relative_file) {
  if (const auto directory = untrusted_directory(root, relative_file))
    return failure(fmt::format("other users can change {}; change its owner to root and run 'chmod go-w' on it",
                               directory->string()));
  const auto path = root / relative_file;
  constexpr off_t bytes_max = 64 << 20;
  const auto failed = [](const char* reason) { return failure(reason); };
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return failed(std::strerror(errno));
  if (!S_ISREG(status.st_mode)) return failed("not a regular file");
  if (!is_trusted(status))
    return failed("other users can change the file; change its owner to root and run 'chmod go-w' on it");
  if (status.st_size > bytes_max) return failed("the file is larger than 64 MiB");
  std::string content(static_cast<std::size_t>(status.st_size), '\0');
  if (!std::ifstream(path, std::ios::binary).read(content.data(), status.st_size))
    return failed("cannot read the file");
  return content;
}

class directory_source final : public manifest_source {
public:
  explicit directory_source(fs::path root) : root_(std::move(root)) {}

  /// An unreadable directory exists, so that `read` reports it.
  [[nodiscard]] bool exists() const override { return ::access(root_.c_str(), F_OK) == 0 || errno != ENOENT; }

  [[nodiscard]] std::string version() const override {
    std::error_code error;
    std::string out;
    for (const auto& path : paths(error)) {
      struct stat status{};
      ::stat(path.c_str(), &status);
      out +=
          fmt::format("{} {} {} {}.{} {}\n", path.string(), status.st_ino, status.st_size, status.st_ctim.tv_sec,
                      status.st_ctim.tv_nsec, untrusted_directory(root_, path.lexically_relative(root_)).has_value());
    }
    return out + error.message();
  }

  [[nodiscard]] std::vector<policies::cluster::manifest_file> read() const override {
    std::error_code error;
    std::vector<policies::cluster::manifest_file> out;
    for (const auto& path : paths(error)) {
      const auto relative = path.lexically_relative(root_);
      out.push_back({relative.string(), read_trusted_manifest(root_, relative)});
    }
    if (error && exists()) out.push_back({root_.string(), tl::unexpected(error.message())});
    return out;
  }

private:
  std::set<fs::path> paths(std::error_code& error) const {
    std::set<fs::path> out;
    for (fs::recursive_directory_iterator it(root_, error), end; !error && it != end; it.increment(error)) {
      const auto name = it->path().filename().string();
      if (name.starts_with('.')) it.disable_recursion_pending();
      if (policies::cluster::is_manifest_name(name)) out.insert(it->path());
    }
    return out;
  }

  fs::path root_;
};

} // namespace

std::shared_ptr<manifest_source> manifest_directory(std::string path) {
  return std::make_shared<directory_source>(std::move(path));
}

} // namespace troupe::actors::cluster
