#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace troupe::storage::engine {

/// Index of a column family in `options::families`.
using family = std::uint8_t;

/// Changes that take effect together or not at all. Later changes win over earlier ones.
class batch {
public:
  enum class verb : std::uint8_t { put, remove, remove_range };
  struct change {
    verb what;
    family where;
    std::string_view key;
    std::string_view value; ///< of `remove_range` the end, exclusive
  };

  /// Stores `value` followed by `tail`, which saves the caller a copy of a large value.
  void put(family where, std::string_view key, std::string_view value, std::string_view tail = {}) {
    add(verb::put, where, key, value, tail);
  }
  /// From `value_bytes`, the size of the deleted value, the engine decides when to reclaim disk space.
  void remove(family where, std::string_view key, std::size_t value_bytes = 0) {
    add(verb::remove, where, key, {});
    if (value_bytes > 0) freed_bytes_ += key.size() + value_bytes;
  }
  /// [begin, end). Dear for later scans over the gap: for a few large ranges only.
  void remove_range(family where, std::string_view begin, std::string_view end) {
    add(verb::remove_range, where, begin, end);
  }

  void clear() noexcept;
  [[nodiscard]] bool empty() const noexcept { return changes_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return changes_.size(); }
  /// Keys and values together.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  [[nodiscard]] std::size_t freed_bytes() const noexcept { return freed_bytes_; }
  /// The views hold until `clear`.
  [[nodiscard]] change at(std::size_t i) const noexcept;

private:
  struct slot {
    verb what;
    family where;
    std::uint32_t key_size, value_size;
    const char* text; ///< the key and behind it the value
  };
  void add(verb what, family where, std::string_view key, std::string_view value, std::string_view tail = {});
  [[nodiscard]] char* place(std::size_t bytes);

  std::vector<slot> changes_;
  std::vector<std::unique_ptr<char[]>> blocks_; ///< the last one takes what comes next
  std::size_t last_ = 0, free_ = 0;             ///< its size, and what is left of it
  std::size_t bytes_ = 0, freed_bytes_ = 0;
};

} // namespace troupe::storage::engine
