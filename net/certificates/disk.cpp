#include "net/certificates/disk.hpp"
#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include "storage/files/replace.hpp"
#include <fmt/format.h>
#include <mutex>

namespace troupe::net::certificates {

namespace {

failure disk_failure(std::string_view verb, const std::filesystem::path& file, const std::string& cause) {
  return failure(error{errc::file, fmt::format("cannot {} {}: {}", verb, file.string(), cause)});
}

class file_system final : public disk {
public:
  bool exists(const path& file) override {
    std::error_code code;
    return std::filesystem::symlink_status(file, code).type() != std::filesystem::file_type::not_found;
  }
  result<std::string> load(const path& file) override { return certificates::load(file); }
  std::optional<std::int64_t> stamp(const path& file) override {
    std::error_code code;
    const auto modified = std::filesystem::last_write_time(file, code);
    if (code) return std::nullopt;
    return modified.time_since_epoch().count();
  }
  result<std::vector<std::string>> list(const path& directory) override {
    std::vector<std::string> names;
    std::error_code code;
    for (const auto& entry : std::filesystem::directory_iterator(directory, code))
      names.push_back(entry.path().filename().string());
    if (code) return disk_failure("read", directory, code.message());
    return names;
  }

  result<void> save_private(const path& file, std::string_view content) override {
    const std::scoped_lock lock(writing_);
    return certificates::save_private(file, content);
  }
  result<void> save_public(const path& file, std::string_view content) override {
    const std::scoped_lock lock(writing_);
    return certificates::save_public(file, content);
  }
  result<void> remove(const path& file) override {
    if (!exists(file)) return {};
    auto done = owned::directory(file.parent_path()).remove(file.filename().string());
    if (done) done = storage::files::with_message(storage::files::sync(file.parent_path()));
    if (!done) return disk_failure("delete", file, done.error().message());
    return {};
  }
  result<void> create_directory(const path& directory) override {
    const auto done = storage::files::create_directories(directory, 0755, storage::files::durability::power_failure);
    if (!done) return disk_failure("create", directory, std::generic_category().message(done.error().number));
    (void)owned::directory(directory).set_mode(0755); // Only commands of other users need this.
    return {};
  }

private:
  std::mutex writing_; ///< Two writers of one file would share its draft.
};

} // namespace

disk& local_disk() {
  static file_system files;
  return files;
}

} // namespace troupe::net::certificates
