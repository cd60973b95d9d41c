#include "actors/backup/interface/archive.hpp"
#include "actors/backup/whole_file.hpp"
#include "net/owned/directory.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>

namespace troupe::actors::backup {

namespace {

class store_folder final : public object_store {
public:
  store_folder(std::shared_ptr<object_store> parent, std::string folder)
      : parent_(std::move(parent)), folder_(std::move(folder)) {}

  [[nodiscard]] std::string location() const override { return parent_->location() + folder_; }
  std::map<std::string, std::uint64_t> list(const std::string& folder) override {
    std::map<std::string, std::uint64_t> sizes;
    // Moving the entries keeps only one copy of a long listing in memory.
    for (auto found = parent_->list(folder_ + folder); !found.empty();) {
      auto entry = found.extract(found.begin());
      entry.key().erase(0, folder_.size());
      sizes.insert(sizes.end(), std::move(entry));
    }
    return sizes;
  }
  std::optional<std::string> read(const std::string& name, std::uint64_t offset, std::uint64_t length) override {
    return parent_->read(folder_ + name, offset, length);
  }
  void write(const std::string& name, std::string_view content) override { parent_->write(folder_ + name, content); }
  void remove(const std::string& name) override { parent_->remove(folder_ + name); }
  [[nodiscard]] std::optional<std::int64_t> free_bytes(const std::string& folder) const override {
    return parent_->free_bytes(folder_ + folder);
  }

private:
  std::shared_ptr<object_store> parent_;
  std::string folder_;
};

} // namespace

std::shared_ptr<object_store> subfolder(std::shared_ptr<object_store> parent, std::string folder) {
  return std::make_shared<store_folder>(std::move(parent), std::move(folder));
}

namespace {

struct fingerprint {
  std::uint64_t bytes = 0;
  std::string sha256;
  bool operator==(const fingerprint&) const = default;
};

/// Verifies a backup, and returns the size and hash of the whole file.
error_or<fingerprint> verified_fingerprint(const storage::backup::reader::source& source) {
  text::sha256_hasher digest;
  std::uint64_t bytes = 0;
  const auto verified = storage::backup::verify([&](char* to, std::size_t max) {
    return source(to, max).map([&](std::size_t count) {
      digest.add({to, count});
      bytes += count;
      return count;
    });
  });
  if (!verified) return tl::unexpected(verified.error().text());
  return fingerprint{bytes, text::to_hex(digest.finish())};
}

class backup_bucket final : public remote_archive {
public:
  backup_bucket(net::s3::bucket_config config, std::unique_ptr<net::s3::transport> network,
                net::s3::retry_options retries)
      : place_(config.location), bucket_(std::move(config), std::move(network), std::move(retries)) {}

  [[nodiscard]] std::string location() const override {
    return fmt::format("s3:{}/{}/{}", place_.endpoint, place_.bucket, place_.folder);
  }
  std::map<std::string, std::uint64_t> list(const std::string& folder) override {
    return delivered(bucket_.list_objects(folder), folder);
  }
  std::optional<std::string> read(const std::string& name, std::uint64_t offset, std::uint64_t length) override {
    // restic names its files after their hash.
    const auto last = std::string_view(name).substr(name.rfind('/') + 1);
    if (offset == 0 && length == 0 && last.size() == 2 * text::sha256_size && std::ranges::all_of(last, text::is_hex))
      return delivered(bucket_.get_hashed(name, last, object_bytes_max), name);
    return delivered(bucket_.get_range(name, offset, length, object_bytes_max), name);
  }
  void write(const std::string& name, std::string_view content) override {
    const auto source = [rest = content](char* to, std::size_t max) mutable -> error_or<std::size_t> {
      const auto count = rest.copy(to, max);
      rest.remove_prefix(count);
      return count;
    };
    const auto open = [&] { return net::curl::body_stream{content.size(), source}; };
    const auto sent = bucket_.put(name, open, text::sha256_hex(content));
    if (!sent && bucket_.last_failure() == net::s3::s3_failure::full) throw destination_full(sent.error().message());
    unwrap(sent);
  }
  void remove(const std::string& name) override { unwrap(bucket_.remove(name)); }

  std::map<std::string, std::uint64_t> list_top_level(const std::string& prefix) override {
    return delivered(bucket_.list_objects(prefix, false), prefix);
  }
  error_or<> stream(const std::string& name, const consumer& consume) override {
    net::s3::download download{name};
    error_or<std::size_t> last_read = 0;
    auto consumed = consume([&](char* to, std::size_t max) {
      if (last_read) last_read = bucket_.read(download, {to, max});
      return last_read;
    });
    // The consumer takes a failed download for a damaged file.
    delivered(std::move(last_read), name);
    if (download.is_missing) return failure(location() + name + " does not exist");
    return consumed;
  }

  error_or<> copy(local_archive& from, const std::string& file, const std::string& name) override {
    const auto original = from.open(file).and_then(verified_fingerprint);
    if (!original) return failure(fmt::format("verify {}", file), original.error());
    const auto open = [&] {
      return from.open(file).map(
          [&](auto source) { return net::curl::body_stream{original->bytes, std::move(source)}; });
    };
    if (auto sent = bucket_.put(name, open, original->sha256); !sent) return sent;

    fingerprint found;
    const auto stored = stream(name, [&](const storage::backup::reader::source& download) {
      return verified_fingerprint(download).map([&](const fingerprint& result) { found = result; });
    });
    if (stored && found == *original) return {};
    const auto removed = bucket_.remove(name); // Otherwise the next round would take the copy for a good one.
    return failure(fmt::format(
        "verify the uploaded {}: {}{}", name, stored ? "it differs" : stored.error().message(),
        removed ? "" : "; delete it from the bucket, because Troupe could not: " + removed.error().message()));
  }

private:
  template <class T> T delivered(error_or<T> result, const std::string& name) const {
    if (result) return unwrap(std::move(result));
    if (bucket_.last_failure() == net::s3::s3_failure::canceled) throw command_error("the operation was canceled");
    throw destination_unavailable("cannot read from the bucket: " + result.error().message(), location() + name);
  }

  policies::cluster::s3_location place_;
  net::s3::bucket bucket_;
};

} // namespace

std::unique_ptr<remote_archive> bucket_archive(net::s3::bucket_config config,
                                               std::unique_ptr<net::s3::transport> network,
                                               net::s3::retry_options retries) {
  return std::make_unique<backup_bucket>(std::move(config), std::move(network), std::move(retries));
}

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

  [[nodiscard]] std::optional<std::int64_t> free_bytes(const std::string& folder) const override {
    auto directory = std::filesystem::absolute(path_ / folder);
    while (!std::filesystem::exists(directory))
      directory = directory.parent_path();
    const auto disk = std::filesystem::space(directory);
    return disk.available - std::min(disk.available, reserve_for_volumes(directory, disk));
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
  [[nodiscard]] std::uintmax_t reserve_for_volumes(const std::filesystem::path& directory,
                                                   const std::filesystem::space_info& disk) const {
    return std::max(reserve_(directory), std::min(disk.capacity / 10, std::uintmax_t{1} << 30));
  }

  void require_room(const std::filesystem::path& directory, std::size_t bytes) const {
    const auto disk = std::filesystem::space(directory);
    const auto reserved = reserve_for_volumes(directory, disk);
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
