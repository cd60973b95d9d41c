#pragma once
#include "net/process/fd.hpp"
#include "storage/backup/reader.hpp"
#include <string>

namespace troupe::actors::backup {

/// A file that gets its name only when it is complete and on disk. Until then it is NAME.part, which the destructor
/// deletes. Only its owner can read it.
class whole_file {
public:
  [[nodiscard]] static tl::expected<whole_file, std::string> create(const std::string& path);
  whole_file(whole_file&& other) noexcept = default;
  whole_file& operator=(whole_file&&) = delete;
  ~whole_file();

  [[nodiscard]] tl::expected<void, std::string> write(std::string_view bytes);
  [[nodiscard]] tl::expected<void, std::string> sync();
  /// Renames the file to its final name, and replaces an existing file.
  [[nodiscard]] tl::expected<void, std::string> publish();
  [[nodiscard]] std::string part() const { return path_ + ".part"; }

private:
  explicit whole_file(std::string path) : path_(std::move(path)) {}
  std::string path_;
  net::process::fd fd_;
};

/// Opens a file for the backup reader. The file stays open as long as the source exists.
[[nodiscard]] tl::expected<storage::backup::reader::source, std::string> read_from(const std::string& path);

} // namespace troupe::actors::backup
