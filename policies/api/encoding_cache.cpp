#include "policies/api/encoding_cache.hpp"
#include "policies/api/object.hpp"
#include <algorithm>
#include <array>

namespace troupe::api {

namespace {

/// A ring of the slots that were filled. If threads race, an entry is cleared early, or when it is overwritten.
struct encoding_queue {
  std::array<std::atomic<std::weak_ptr<encoding_slot>>, object::encodings_kept + 1> slots;
  std::atomic<std::size_t> oldest{0}, next{0};

  void replace(std::size_t position, std::weak_ptr<encoding_slot> slot) {
    if (const auto previous = slots[position % slots.size()].exchange(std::move(slot)).lock())
      clear_encoding(*previous);
  }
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
  const auto end = ++queue.next;
  queue.replace(end - 1, slot);
  for (std::size_t at = queue.oldest; at < end && (end - at > entries_max || encoded_bytes > limit);)
    if (queue.oldest.compare_exchange_weak(at, at + 1)) queue.replace(at++, {});
}

void clear_encoding(encoding_slot& slot) noexcept {
  if (const auto text = slot.exchange(nullptr)) encoded_bytes -= text->size();
}

void limit_cached_encodings(std::size_t bytes) noexcept { encoded_bytes_limit = bytes; }

std::size_t cached_encoding_bytes() noexcept { return encoded_bytes; }

} // namespace troupe::api
