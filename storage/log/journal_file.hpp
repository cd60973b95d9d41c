#pragma once
#include "storage/engine/error.hpp"
#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::storage::log {

/// A file that is written at known places and read by others meanwhile. It stays readable after its name is gone, until
/// the last who holds it lets go.
class journal_file {
public:
  /// Makes a file with this beginning and zeros behind it up to `bytes`, their space reserved where the file system
  /// can do that. After a crash it is there whole or not at all.
  [[nodiscard]] static engine::result<std::shared_ptr<journal_file>>
  create(const std::string& path, std::string_view beginning, std::uint64_t bytes);
  [[nodiscard]] static engine::result<std::shared_ptr<journal_file>> open(const std::string& path);
  journal_file(const journal_file&) = delete;
  ~journal_file();

  /// Short writes lead to zeros behind them: to replace what was written costs a sync nothing but the data, while for
  /// space that was only reserved the file system has to note, with each sync, what is in use by now.
  [[nodiscard]] engine::result<void> write(std::uint64_t at, std::string_view bytes);
  /// Unlike `write`, this adds no zeros and does not use the disk reserve.
  [[nodiscard]] engine::result<void> put(std::uint64_t at, std::string_view bytes) const;
  /// Everything written so far is durable.
  [[nodiscard]] engine::result<void> sync();
  [[nodiscard]] engine::result<std::string> read(std::uint64_t at, std::size_t bytes) const;
  /// Without the zeros at its end.
  [[nodiscard]] engine::result<std::string> read_all() const;
  /// Makes zeros of everything behind `end`, durably. Where their space can't be reserved again the file ends there.
  [[nodiscard]] engine::result<void> clear_from(std::uint64_t end);
  /// Returns 0 if it is unknown.
  [[nodiscard]] std::uint64_t inode() const;
  /// With its zeros.
  [[nodiscard]] std::uint64_t size() const noexcept { return size_; }
  /// Whether a write has needed the disk reserve, although the file's space was allocated.
  [[nodiscard]] bool drains_reserve() const noexcept { return drains_reserve_; }

private:
  journal_file(std::string path, int fd, std::uint64_t size) : path_(std::move(path)), fd_(fd), size_(size) {}

  std::string path_;
  int fd_;
  std::uint64_t size_;
  std::uint64_t written_ = 0; ///< what lies before it is more than reserved
  bool drains_reserve_ = false;
};

class journal_file;

struct journal_position {
  std::uint32_t file = 0;
  std::uint32_t offset = 0;
  auto operator<=>(const journal_position&) const = default;
};

/// Records in a separate file how far the journal has been synced. Without it, a journal that has lost its end looks
/// like one whose last write was interrupted. The file itself is not synced, so it is a lower bound.
class watermark {
public:
  /// An empty path disables the watermark.
  explicit watermark(std::string path) : path_(std::move(path)) {}

  /// Fails if the journal, which ends at `end`, was longer before.
  [[nodiscard]] engine::result<void> check(journal_position end);
  /// Call this only after the journal is durable up to `end`.
  [[nodiscard]] engine::result<void> advance(journal_position end);

private:
  std::string path_;
  std::shared_ptr<journal_file> file_;
};

} // namespace troupe::storage::log
