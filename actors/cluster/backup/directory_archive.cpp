#include "actors/cluster/backup/archive.hpp"
#include "actors/cluster/backup/whole_file.hpp"
#include "net/owned/directory.hpp"
#include "storage/files/replace.hpp"
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>

namespace troupe::actors::backup {

namespace {

class file_draft final : public draft {
public:
  file_draft(whole_file file, std::uintmax_t bytes_max) : file_(std::move(file)), bytes_max_(bytes_max) {}

  error_or<> write(std::string_view bytes) override {
    written_ += bytes.size();
    // The store and the pods often share this disk.
    if (written_ <= bytes_max_) return file_.write(bytes);
    return failure(fmt::format(
        "write {}: the backup would use more than half of the disk's free space, or cause the eviction of pods",
        file_.part()));
  }

  error_or<> commit() override {
    return file_.sync().and_then([this] { return verify(); }).and_then([this] { return file_.publish(); });
  }

private:
  error_or<> verify() {
    auto source = read_from(file_.part());
    if (!source) return tl::unexpected(source.error());
    const auto verified = storage::backup::verify(std::move(*source));
    if (verified) return {};
    return failure(fmt::format("verify {}: {}", file_.part(), verified.error().text()));
  }

  whole_file file_;
  std::uintmax_t bytes_max_, written_ = 0;
};

template <class Iterator>
std::map<std::string, std::uint64_t> list_regular_files(const std::filesystem::path& root, const std::string& folder) {
  std::map<std::string, std::uint64_t> sizes;
  std::error_code error;
  const Iterator files(root / folder, error);
  if (error && error != std::errc::no_such_file_or_directory)
    throw command_error(fmt::format("read {}: {}", (root / folder).string(), error.message()));
  for (const auto& each : files) {
    if (!each.is_regular_file() || each.path().extension() == ".new") continue;
    const auto size = each.file_size(error);
    if (error == std::errc::no_such_file_or_directory) continue; // Another operation has deleted it.
    if (error) throw command_error(fmt::format("read {}: {}", each.path().string(), error.message()));
    sizes[each.path().lexically_relative(root)] = size;
    if (sizes.size() > net::s3::listed_objects_max)
      throw command_error((root / folder).string() + " has too many files");
  }
  return sizes;
}

class backup_directory final : public local_archive {
public:
  backup_directory(std::filesystem::path path, space_reserve reserve)
      : path_(std::move(path)), reserve_(std::move(reserve)) {}

  [[nodiscard]] std::string location() const override { return path_ / ""; }

  std::map<std::string, std::uint64_t> list(const std::string& folder) override {
    return list_regular_files<std::filesystem::recursive_directory_iterator>(path_, folder);
  }
  std::map<std::string, std::uint64_t> list_top_level(const std::string&) override {
    return list_regular_files<std::filesystem::directory_iterator>(path_, "");
  }

  std::optional<std::string> read(const std::string& name, std::uint64_t offset, std::uint64_t length) override {
    const std::string path = path_ / name;
    if (!std::filesystem::exists(path)) return std::nullopt;
    const std::uint64_t size = std::filesystem::file_size(path), rest = size - std::min(size, offset);
    if (size > object_bytes_max) throw unreadable_backup(path + " is too large");
    std::string content(length == 0 ? rest : std::min(length, rest), '\0');
    std::ifstream file(path, std::ios::binary);
    file.seekg(static_cast<std::streamoff>(offset)).read(content.data(), std::ssize(content));
    if (!file && (errno == EIO || errno == EBADMSG || errno == EUCLEAN))
      throw unreadable_backup(fmt::format("read {}: {}", path, std::strerror(errno)));
    if (!file) throw command_error(fmt::format("read {}: {}", path, std::strerror(errno)));
    return content;
  }

  void write(const std::string& name, std::string_view content) override {
    constexpr auto durable = storage::files::durability::power_failure;
    const auto path = path_ / name;
    check_write(storage::files::create_directories(path.parent_path(), 0700, durable));
    // restic must write a lock and an index to delete data, so only its data files respect the reserve.
    if (path.parent_path().parent_path().filename() == "data" && !path.has_extension() &&
        path.parent_path().filename().string().size() == 2)
      require_room(path.parent_path(), content.size());
    check_write(storage::files::replace(path, content, durable));
  }

  void remove(const std::string& name) override {
    if (!std::filesystem::exists(path_ / name)) return;
    // The folder of the volume backups may be a mount point or a link, which `owned::directory` does not cross.
    const auto below = name.find('/') + 1;
    const auto top = below == 0 ? path_ : path_ / name.substr(0, below - 1);
    unwrap(net::owned::directory(top).remove(name.substr(below)));
    unwrap(storage::files::sync((path_ / name).parent_path()));
  }

  error_or<std::unique_ptr<draft>> create(const std::string& name) override {
    auto file = whole_file::create(path_ / name);
    if (!file) return tl::unexpected(file.error());
    std::error_code unknown; // After an error, the available space is the largest number.
    const auto available = std::filesystem::space(path_, unknown).available;
    const auto usable = available - std::min(available, reserve_(path_));
    return std::make_unique<file_draft>(std::move(*file), std::min(usable, available / 2));
  }

  error_or<storage::backup::reader::source> open(const std::string& name) override { return read_from(path_ / name); }

private:
  static void check_write(const storage::files::result& written) {
    if (!written && (written.error().number == ENOSPC || written.error().number == EDQUOT))
      throw destination_full(written.error().message);
    unwrap(written);
  }

  /// The store and the pods often share this disk.
  void require_room(const std::filesystem::path& directory, std::size_t bytes) const {
    const auto disk = std::filesystem::space(directory);
    const auto reserved = std::max(reserve_(directory), std::min(disk.capacity / 10, std::uintmax_t{1} << 30));
    if (disk.available < reserved + bytes)
      throw destination_full(fmt::format("the disk of {} has only {} MiB free, and {} MiB must stay free; free some "
                                         "space, or lower backup-retention",
                                         location(), disk.available >> 20, reserved >> 20));
  }

  std::filesystem::path path_;
  space_reserve reserve_;
};

} // namespace

std::shared_ptr<local_archive> directory_archive(std::string path, space_reserve reserve) {
  return std::make_shared<backup_directory>(std::move(path), std::move(reserve));
}

} // namespace troupe::actors::backup
