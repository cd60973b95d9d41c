#pragma once
#include "policies/text/digest.hpp"
#include "policies/text/error.hpp"
#include "storage/backup/records.hpp"
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <variant>

namespace troupe::storage::backup {

/// Why a backup is refused. Numbers are stable.
enum class errc : std::uint8_t {
  io = 1,           ///< the file can't be read, or the target can't be written
  foreign = 2,      ///< no backup of this program
  newer_format = 3, ///< written by a newer version of this program
  cut = 4,          ///< the end is missing
  damaged = 5,      ///< a checksum does not hold or something does not decode
  not_empty = 6,    ///< the target holds something already
};
/// One sentence per code.
[[nodiscard]] std::string_view describe(errc code) noexcept;

struct error {
  errc code = errc::io;
  std::string detail;
  /// The sentence and the detail.
  [[nodiscard]] std::string text() const;
};
template <class T> using result = tl::expected<T, error>;
using failure = tl::unexpected<error>;

using entry = std::variant<shard, lease, mvcc::key_value>;

/// Reads a backup from its first to its last byte, a chunk at a time. What it hands out has a right checksum, but the
/// backup counts only when the end was reached: until then something may be missing.
class reader {
public:
  /// Fills up to `max` bytes and says how many; 0 = the end. The error says why the file can't be read.
  using source = std::function<error_or<std::size_t>(char* to, std::size_t max)>;
  explicit reader(source from);

  /// First. Errors: `foreign`, `newer_format`, `cut`, `damaged`, `io`.
  [[nodiscard]] result<header> open();
  /// The next entry; nothing at the end, when all checksums were right. No more calls after an error.
  [[nodiscard]] result<std::optional<entry>> next();
  /// Complete at the end.
  [[nodiscard]] const summary& found() const noexcept { return found_; }

private:
  [[nodiscard]] result<std::string> take(std::size_t size);
  [[nodiscard]] result<void> read_first_line();
  /// The payload of the next chunk, which replaces the one before.
  [[nodiscard]] result<bool> read_chunk();
  [[nodiscard]] result<void> finish(std::string_view payload);
  void sum_up(bool shard_begins);
  [[nodiscard]] result<void> count(const entry& e, bool begins_chunk);
  [[nodiscard]] result<void> count(const shard& s, bool begins_chunk);

  source from_;
  text::sha256_hasher digest_;
  summary found_;
  std::string chunk_;
  std::size_t at_ = 0;       ///< in chunk_
  std::uint32_t number_ = 0; ///< of the next chunk
  std::optional<std::string> last_key_; ///< of this shard
  std::optional<shard> alone_; ///< of the older format, which has no record of it: not handed out yet
  bool finished_ = false;
};

/// Reads all of it.
[[nodiscard]] result<summary> verify(reader::source from);

} // namespace troupe::storage::backup
