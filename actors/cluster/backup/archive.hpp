#pragma once
#include "net/s3/bucket.hpp"
#include "storage/backup/reader.hpp"
#include <memory>

namespace troupe::actors::backup {

using net::s3::outcome;

/// A place that stores backups by name. All calls block.
class archive {
public:
  virtual ~archive() = default;
  /// Returns at least the names that start with `prefix`.
  [[nodiscard]] virtual outcome<std::vector<std::string>> list(const std::string& prefix) = 0;
  [[nodiscard]] virtual outcome<void> remove(const std::string& name) = 0;
};

/// A backup that is being written. It is discarded unless `commit` succeeds.
class draft {
public:
  virtual ~draft() = default;
  [[nodiscard]] virtual outcome<void> write(std::string_view bytes) = 0;
  /// Reads the backup back, verifies it, and only then stores it under its name.
  [[nodiscard]] virtual outcome<void> commit() = 0;
};

class local_archive : public archive {
public:
  /// Returns where a user finds the backup. It does not block.
  [[nodiscard]] virtual std::string path_of(const std::string& name) const { return name; }
  [[nodiscard]] virtual outcome<std::unique_ptr<draft>> create(const std::string& name) = 0;
  [[nodiscard]] virtual outcome<storage::backup::reader::source> read(const std::string& name) = 0;
};

class remote_archive : public archive {
public:
  /// Uploads a backup, downloads it again and verifies it. A copy that fails verification is deleted.
  [[nodiscard]] virtual outcome<void> copy(local_archive& from, const std::string& name) = 0;
};

/// The directory is created with the first backup. A backup may use at most half of the free space.
[[nodiscard]] std::shared_ptr<local_archive> directory_archive(std::string path);

[[nodiscard]] std::unique_ptr<remote_archive> bucket_archive(net::s3::bucket_config config, net::tls::context trust,
                                                             net::curl::session_limits limits);

} // namespace troupe::actors::backup
