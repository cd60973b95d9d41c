#pragma once
#include "net/process/fd.hpp"
#include "storage/backup/reader.hpp"
#include "tools/bench/progress.hpp"
#include <cstdint>
#include <fmt/format.h>
#include <string>

namespace troupe::tools::backup {

/// A file that appears under its name only when it is whole and on disk; until then it is NAME.part, which goes with
/// the object.
class whole_file {
public:
  /// The error is a sentence, as below.
  [[nodiscard]] static tl::expected<whole_file, std::string> create(const std::string& path);
  whole_file(whole_file&& other) noexcept = default;
  whole_file& operator=(whole_file&&) = delete;
  ~whole_file();

  [[nodiscard]] tl::expected<void, std::string> write(std::string_view bytes);
  /// Syncs; what was written can be read under `part` now.
  [[nodiscard]] tl::expected<void, std::string> sync();
  /// Gives it its name, in place of a file that has it.
  [[nodiscard]] tl::expected<void, std::string> publish();
  [[nodiscard]] std::string part() const { return path_ + ".part"; }

private:
  explicit whole_file(std::string path) : path_(std::move(path)) {}
  std::string path_;
  net::process::fd fd_;
};

/// Reads a file from its start; it stays open as long as the source lives.
[[nodiscard]] tl::expected<storage::backup::reader::source, std::string> read_from(const std::string& path);
/// Reads a backup from its first to its last byte and compares all checksums. `look` sees each entry and may be null.
/// The error is a sentence with the name of the file.
[[nodiscard]] tl::expected<storage::backup::summary, std::string>
verify(const std::string& path, const std::function<void(const storage::backup::entry&)>& look = {});

/// Tells on a terminal how far a walk over many keys is.
class key_progress {
public:
  /// "checked", "restored"
  explicit key_progress(std::string done) : done_(std::move(done)) {}
  void one_more() {
    constexpr std::uint64_t step = 4096;
    if (++keys_ % step == 0) line_.say(fmt::format("{} keys {}", keys_, done_));
  }

private:
  bench::progress line_;
  std::string done_;
  std::uint64_t keys_ = 0;
};

} // namespace troupe::tools::backup
