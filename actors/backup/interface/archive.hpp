#pragma once
#include "net/s3/bucket.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/error.hpp"
#include "storage/backup/reader.hpp"
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

namespace troupe::actors::backup {

/// A write failed because the destination has no room.
class destination_full : public command_error {
public:
  using command_error::command_error;
};

/// A bucket did not deliver a file or a listing, although the request was repeated. This says nothing about the stored
/// data, so it must never be recorded as damage.
class destination_unavailable : public command_error {
public:
  destination_unavailable(const std::string& message, std::string_view name)
      : command_error(message), name_(std::make_shared<const std::string>(name)) {}
  /// The file or folder, in the form of `object_store::location`
  [[nodiscard]] const std::string& location() const { return *name_; }

private:
  std::shared_ptr<const std::string> name_; ///< Copying an exception must not throw.
};

/// A file has a bad sector, or was rejected by restic.
class unreadable_backup : public command_error {
public:
  using command_error::command_error;
};

/// A directory or a bucket. Names are relative paths. All calls block, and throw a `std::runtime_error`.
class object_store {
public:
  /// restic's largest files have about a quarter of this size.
  static constexpr std::size_t object_bytes_max = std::size_t{64} << 20;

  virtual ~object_store() = default;
  /// The prefix of restic's option --repo, with a final slash.
  [[nodiscard]] virtual std::string location() const = 0;
  /// Returns the names and sizes of all objects below a folder, which ends with a slash.
  [[nodiscard]] virtual std::map<std::string, std::uint64_t> list(const std::string& folder) = 0;
  /// Returns nothing if the object does not exist. A length of 0 means the rest.
  [[nodiscard]] virtual std::optional<std::string> read(const std::string& name, std::uint64_t offset,
                                                        std::uint64_t length) = 0;
  /// Is atomic and durable.
  virtual void write(const std::string& name, std::string_view content) = 0;
  virtual void remove(const std::string& name) = 0;
  /// Returns how many more bytes of volume backups fit into a folder, if that is known.
  [[nodiscard]] virtual std::optional<std::int64_t> free_bytes(const std::string& /*folder*/) const {
    return std::nullopt;
  }
};

/// `folder` ends with a slash.
[[nodiscard]] std::shared_ptr<object_store> subfolder(std::shared_ptr<object_store> parent, std::string folder);

/// A destination of backups. Cluster backups are too large for memory, so it also has streams.
class archive : public object_store {
public:
  using consumer = std::function<error_or<>(const storage::backup::reader::source&)>;

  /// Returns at least the names that start with `prefix` and are not in a folder, and their sizes.
  [[nodiscard]] virtual std::map<std::string, std::uint64_t> list_top_level(const std::string& prefix) = 0;
  /// Returns the error of `consume` or of a damaged disk. Throws `destination_unavailable` if a download fails.
  [[nodiscard]] virtual error_or<> stream(const std::string& name, const consumer& consume) = 0;
};

/// A backup that is being written. It is discarded unless `commit` succeeds.
class draft {
public:
  virtual ~draft() = default;
  [[nodiscard]] virtual error_or<> write(std::string_view bytes) = 0;
  /// Reads the backup back, verifies it, and only then stores it under its name.
  [[nodiscard]] virtual error_or<> commit() = 0;
};

class local_archive : public archive {
public:
  [[nodiscard]] virtual error_or<std::unique_ptr<draft>> create(const std::string& name) = 0;
  [[nodiscard]] virtual error_or<storage::backup::reader::source> open(const std::string& name) = 0;
  error_or<> stream(const std::string& name, const consumer& consume) override { return open(name).and_then(consume); }
};

class remote_archive : public archive {
public:
  /// Uploads a backup, downloads it again and verifies it. A copy that is damaged is deleted.
  [[nodiscard]] virtual error_or<> copy(local_archive& from, const std::string& file, const std::string& name) = 0;
};

/// Returns the bytes that the node needs to stay free in an existing directory.
using space_reserve = std::function<std::uintmax_t(const std::string& directory)>;
/// The directory is created with the first write. Backups leave the `reserve`. Those of volumes also leave 1 GiB or a
/// tenth of the disk, and those of the cluster half of the free space.
[[nodiscard]] std::shared_ptr<local_archive> directory_archive(std::string path, space_reserve reserve);

[[nodiscard]] std::unique_ptr<remote_archive> bucket_archive(net::s3::bucket_config config,
                                                             std::unique_ptr<net::s3::transport> network,
                                                             net::s3::retry_options retries);

} // namespace troupe::actors::backup
