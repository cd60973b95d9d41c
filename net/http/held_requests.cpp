#include "net/http/held_requests.hpp"
#include <functional>

namespace troupe::net::http {

held_requests::client::client(std::string_view address, std::string_view credential)
    // As in `connections_to_close`, all unauthenticated clients count as one.
    : of_address(credential.empty() ? 0 : std::hash<std::string_view>()(address) % counters),
      of_credential((of_address + std::hash<std::string_view>()(credential)) % counters) {}

void held_requests::add(client owner, std::int32_t change) noexcept {
  total_.fetch_add(change, std::memory_order_relaxed);
  by_address_[owner.of_address].fetch_add(change, std::memory_order_relaxed);
  by_credential_[owner.of_credential].fetch_add(change, std::memory_order_relaxed);
}

std::optional<held_requests::ticket> held_requests::admit(client owner, std::int32_t weight) {
  const auto total = total_.load(std::memory_order_relaxed);
  if (total >= limit_) {
    const auto& held = total < 2 * limit_ ? by_credential_[owner.of_credential] : by_address_[owner.of_address];
    if (total >= 3 * limit_ || held.load(std::memory_order_relaxed) >= limit_ / 8) return std::nullopt;
  }
  return ticket(*this, owner, weight);
}

} // namespace troupe::net::http
