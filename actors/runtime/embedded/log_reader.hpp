#pragma once
#include "net/process/fd.hpp"
#include "policies/runtime/log_line.hpp"
#include "policies/text/error.hpp"
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

struct gzFile_s;

namespace troupe::actors::runtime {

/// Reads the rotated files of a container's log and then the current one, as one stream, while the log is written and
/// rotated. If the reader falls behind by all the files that are kept, it continues with the oldest one. Blocks.
class log_reader {
public:
  /// Without `follow`, the stream ends with the file that is current now.
  log_reader(std::filesystem::path path, bool follow);

  /// Moves to the start of the last lines, or of the log if `lines` is negative. Returns whether a file exists.
  [[nodiscard]] error_or<bool> open(std::int64_t lines);
  /// Appends up to 64 KiB. Returns false at the present end of the log.
  [[nodiscard]] error_or<bool> read(std::string& out);
  /// Closes the open file if it has been deleted, so that a stalled client does not keep its space in use.
  bool release_deleted_file();

private:
  struct close_gzip {
    void operator()(gzFile_s* file) const noexcept;
  };
  struct open_file {
    net::process::fd descriptor{};
    std::unique_ptr<gzFile_s, close_gzip> gzip{};
    ino_t inode = 0;
    std::string order{}; ///< Empty if it was opened as the current file
  };

  /// The result has no descriptor if the file does not exist.
  [[nodiscard]] error_or<open_file> open_named(const std::string& name) const;
  [[nodiscard]] std::vector<std::string> rotated_names() const;
  error_or<> find_next_file();
  void enter(open_file file);
  error_or<bool> read_from_file(std::string& out);
  /// These move to the start of the last lines in the open file, and return false if it has too few.
  error_or<bool> seek_in_plain_file(policies::oci::tail_finder& tail);
  error_or<bool> seek_in_compressed_file(std::int64_t& lines);

  std::filesystem::path path_;
  bool follow_;
  open_file file_, next_;
  std::string passed_; ///< Rotated files up to this order are not opened again.
  std::string newest_at_start_;
  bool is_last_file_ = false;
};

} // namespace troupe::actors::runtime
