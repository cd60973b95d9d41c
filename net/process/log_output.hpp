#pragma once
#include <cstddef>
#include <mutex>
#include <string_view>
#include <sys/types.h>

namespace troupe::net::process {

/// A descriptor that receives a log. If it is a regular file, the content moves to FILE.1 before it exceeds
/// `bytes_max`. The file is truncated and not renamed, because supervisors and child processes have it open too.
///
/// A file with another name than troupe.log may have other uses, so the content that it had before is never removed.
class log_output {
public:
  explicit log_output(int descriptor, std::size_t bytes_max = std::size_t{4} << 20);

  /// Returns the end of `lines` that it could not write, with the cause in errno. Any thread can call it.
  [[nodiscard]] std::string_view write(std::string_view lines);
  /// Whether the other descriptor refers to the same regular file.
  [[nodiscard]] bool shares_file_with(int descriptor) const;

private:
  void rotate_before(std::size_t incoming);

  int descriptor_;
  off_t bytes_max_;
  off_t foreign_bytes_ = 0;
  std::mutex mutex_;
};

/// It is never destroyed.
[[nodiscard]] log_output& standard_error_output();

} // namespace troupe::net::process
