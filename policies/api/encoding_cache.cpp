#include "policies/api/encoding_cache.hpp"
#include "policies/api/object.hpp"
#include <deque>
#include <mutex>

namespace troupe::api {

namespace {

struct encoding_queue {
  std::mutex mutex;
  std::deque<std::weak_ptr<encoding_slot>> slots; ///< Oldest first
};

constinit std::atomic<std::size_t> encoded_bytes{0}, encoded_bytes_limit{encoding_bytes_max};

} // namespace

void admit_encoding(const std::shared_ptr<encoding_slot>& slot, std::shared_ptr<const std::string> text) {
  static auto& queue = *new encoding_queue; // Threads may still encode while the process exits.
  // An entry keeps the allocation of a destroyed object, so a small limit also allows fewer entries.
  constexpr std::size_t bytes_per_entry = 1024;
  encoded_bytes += text->size();
  if (const auto concurrent = slot->exchange(std::move(text))) {
    encoded_bytes -= concurrent->size();
    return;
  }
  const std::size_t limit = encoded_bytes_limit;
  const auto entries_max = std::min(object::encodings_kept, limit / bytes_per_entry);
  const std::lock_guard lock(queue.mutex);
  queue.slots.emplace_back(slot);
  while (queue.slots.size() > entries_max || (encoded_bytes > limit && !queue.slots.empty())) {
    if (const auto oldest = queue.slots.front().lock()) clear_encoding(*oldest);
    queue.slots.pop_front();
  }
}

void clear_encoding(encoding_slot& slot) noexcept {
  if (const auto text = slot.exchange(nullptr)) encoded_bytes -= text->size();
}

void limit_cached_encodings(std::size_t bytes) noexcept { encoded_bytes_limit = bytes; }

std::size_t cached_encoding_bytes() noexcept { return encoded_bytes; }

} // namespace troupe::api
