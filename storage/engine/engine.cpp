#include "storage/engine/engine.hpp"
#include <algorithm>
#include <utility>

namespace troupe::storage::engine {

namespace {
constexpr std::size_t block_min = 4 << 10, block_max = 1 << 20;
constexpr std::size_t kept_bytes = 256 << 10, kept_changes = 4096; ///< for the next use
} // namespace

/// Blocks stay where they are: a batch may have to take the removal of a million keys.
char* batch::place(std::size_t bytes) {
  if (blocks_.empty() || bytes > free_) {
    last_ = free_ = std::max(bytes, std::clamp(bytes_, block_min, block_max));
    blocks_.push_back(std::make_unique_for_overwrite<char[]>(last_));
  }
  return blocks_.back().get() + (last_ - std::exchange(free_, free_ - bytes));
}

void batch::add(verb what, family where, std::string_view key, std::string_view value, std::string_view tail) {
  const auto size = value.size() + tail.size();
  auto* text = place(key.size() + size);
  auto* end = text;
  for (const auto part : {key, value, tail}) end = std::copy(part.begin(), part.end(), end);
  changes_.push_back({what, where, static_cast<std::uint32_t>(key.size()), static_cast<std::uint32_t>(size), text});
  bytes_ += key.size() + size;
}

batch::change batch::at(std::size_t i) const noexcept {
  auto& s = changes_[i];
  return {s.what, s.where, {s.text, s.key_size}, {s.text + s.key_size, s.value_size}};
}

void batch::clear() noexcept {
  if (changes_.capacity() > kept_changes) changes_ = std::vector<slot>();
  changes_.clear();
  if (blocks_.empty() || last_ > kept_bytes) last_ = 0;
  blocks_.erase(blocks_.begin(), blocks_.end() - (last_ > 0 ? 1 : 0));
  free_ = last_;
  bytes_ = freed_bytes_ = 0;
}

} // namespace troupe::storage::engine
