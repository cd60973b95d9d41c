#pragma once
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include "storage/backup/reader.hpp"
#include <string>

namespace troupe::actors::backup {

/// A file that gets its name only when it is complete and on disk. Until then it is NAME.part, which the destructor
/// deletes. Only its owner can read it.
class whole_file {
public:
  [[nodiscard]] static error_or<whole_file> create(const std::string& path);
  whole_file(whole_file&& other) noexcept = default;
  whole_file& operator=(whole_file&&) = delete;
  ~whole_file();

  [[nodiscard]] error_or<> write(std::string_view bytes);
  [[nodiscard]] error_or<> sync();
  /// Renames the file to its final name, and replaces an existing file.
  [[nodiscard]] error_or<> publish();
  [[nodiscard]] std::string part() const { return path_ + ".part"; }

private:
  explicit whole_file(std::string path) : path_(std::move(path)) {}
  std::string path_;
  net::process::fd fd_;
};

/// Opens a file for the backup reader. The file stays open as long as the source exists.
[[nodiscard]] error_or<storage::backup::reader::source> read_from(const std::string& path);

} // namespace troupe::actors::backup
