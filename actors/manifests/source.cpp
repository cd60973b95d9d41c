#include "actors/manifests/source.hpp"
#include "policies/text/encoding.hpp"
#include "storage/files/replace.hpp"
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <optional>
#include <set>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::manifests {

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
    listing found;
    scan(root_, found, error);
    std::string out;
    for (const auto& entry : found.skipped)
      out += entry.file + "\n";
    for (const auto& path : found.files) {
      struct stat status{};
      ::stat(path.c_str(), &status);
      out +=
          fmt::format("{} {} {} {}.{} {}\n", path.string(), status.st_ino, status.st_size, status.st_ctim.tv_sec,
                      status.st_ctim.tv_nsec, untrusted_directory(root_, path.lexically_relative(root_)).has_value());
    }
    return out + error.message();
  }

  [[nodiscard]] std::vector<policies::manifests::manifest_file> read() const override {
    std::error_code error;
    std::vector<policies::manifests::manifest_file> out;
    for (const auto& path : paths(error)) {
      const auto relative = path.lexically_relative(root_);
      out.push_back({relative.string(), read_trusted_manifest(root_, relative)});
    }
    if (error && exists()) out.push_back({root_.string(), tl::unexpected(error.message())});
    return out;
  }

  [[nodiscard]] bool has_files() const {
    std::error_code error;
    return !paths(error).empty();
  }

  [[nodiscard]] std::vector<policies::manifests::manifest_error> skipped() const override {
    std::error_code error; // `read` reports it.
    listing found;
    scan(root_, found, error);
    return std::move(found.skipped);
  }

  [[nodiscard]] api::json::array load_inventory() const override {
    std::ifstream file(inventory_path());
    std::string line;
    if (!std::getline(file, line)) return {};
    const auto saved = api::parse_or_empty(line);
    if (saved.empty()) spdlog::warn("manifests: inventory_damaged file={}", inventory_path().string());
    return api::list_at(saved, {"objects"});
  }

  [[nodiscard]] error_or<> save_inventory(const api::json::array& entries) const override {
    api::json::object saved;
    saved["objects"] = entries;
    return storage::files::with_message(storage::files::replace(
        inventory_path(), text::valid_utf8(api::json::serialize(saved)), storage::files::durability::power_failure));
  }

private:
  [[nodiscard]] fs::path inventory_path() const { return root_.parent_path() / "manifest-objects.json"; }

  struct listing {
    std::set<fs::path> files;
    std::vector<policies::manifests::manifest_error> skipped;
  };

  /// As in k3s, a path may cross one link to a directory. This rules out endless cycles.
  void scan(const fs::path& directory, listing& out, std::error_code& error) const {
    for (fs::recursive_directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
      const auto name = it->path().filename().string();
      const auto skip = [&](const char* reason) {
        out.skipped.push_back({it->path().lexically_relative(root_).string(), reason});
      };
      std::error_code unreadable; // Such an entry is treated as a file.
      if (name.starts_with('.')) {
        it.disable_recursion_pending();
        skip("the name starts with a dot");
      } else if (it->is_directory(unreadable)) {
        if (!it->is_symlink(unreadable)) continue;
        if (directory == root_)
          scan(it->path(), out, error);
        else
          skip("a link to a directory is not followed inside a linked directory");
        if (error) return;
      } else if (policies::manifests::is_manifest_name(name)) {
        out.files.insert(it->path());
      } else {
        skip("the name does not end in .yaml, .yml or .json");
      }
    }
  }

  std::set<fs::path> paths(std::error_code& error) const {
    listing found;
    scan(root_, found, error);
    return std::move(found.files);
  }

  fs::path root_;
};

} // namespace

bool has_manifests(const std::string& path) { return directory_source(path).has_files(); }

std::shared_ptr<manifest_source> manifest_directory(std::string path) {
  return std::make_shared<directory_source>(std::move(path));
}

} // namespace troupe::actors::manifests
