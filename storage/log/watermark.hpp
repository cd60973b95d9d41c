#pragma once
#include "storage/engine/error.hpp"
#include <compare>
#include <cstdint>
#include <memory>
#include <string>

namespace troupe::storage::log {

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
