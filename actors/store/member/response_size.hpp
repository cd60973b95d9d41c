#pragma once
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/interface.hpp"
#include <caf/message.hpp>

// A message that exceeds a frame closes its link, so a member checks the size of what it sends to another host.
namespace troupe::actors::store {

/// One frame, without room for the headers.
inline constexpr std::size_t remote_response_bytes_max = (64U << 20) - (64U << 10);
/// An upper bound for the encoded numbers and flags of one key or operation.
inline constexpr std::size_t response_item_bytes = 64;

[[nodiscard]] inline std::size_t response_bytes(const mvcc::key_value_ptr& kv) {
  return kv ? response_item_bytes + kv->key.size() + (kv->value ? kv->value->size() : 0) : 0;
}

[[nodiscard]] inline std::size_t response_bytes(const mvcc::event& event) {
  return response_bytes(event.kv) + response_bytes(event.prev_kv);
}

[[nodiscard]] inline std::size_t response_bytes(const std::string& key) { return sizeof(std::uint32_t) + key.size(); }

template <class T> [[nodiscard]] std::size_t response_bytes(const std::vector<T>& items) {
  std::size_t total = 0;
  for (const auto& item : items)
    total += response_bytes(item);
  return total;
}

[[nodiscard]] inline std::size_t response_bytes(const mvcc::txn_response& txn) {
  std::size_t total = response_item_bytes * txn.responses.size();
  for (const auto& each : txn.responses) {
    if (const auto* range = std::get_if<mvcc::range_response>(&each))
      total += response_bytes(range->kvs);
    else if (const auto* written = std::get_if<mvcc::put_response>(&each))
      total += response_bytes(written->kv) + response_bytes(written->prev_kv);
    else if (const auto* removal = std::get_if<mvcc::delete_range_response>(&each))
      total += response_bytes(removal->prev_kvs);
    else
      total += response_bytes(*std::get<std::shared_ptr<const mvcc::txn_response>>(each));
  }
  return total;
}

/// Returns the response, or an error if it does not fit in a frame. The error of a write does not cause a retry.
[[nodiscard]] inline caf::message limit_to_frame(caf::message response) {
  using txn = shared<mvcc::txn_response>;
  using range = shared<mvcc::range_response>;
  if (response.match_element<txn>(0) && response_bytes(*response.get_as<txn>(0)) > remote_response_bytes_max)
    return caf::make_message(
        make_error(errc::may_have_happened, "the transaction was applied, but its response exceeds 64 MiB"));
  if (response.match_element<range>(0) && response_bytes(response.get_as<range>(0)->kvs) > remote_response_bytes_max)
    return caf::make_message(make_error(errc::invalid_argument, "the response exceeds 64 MiB; read it in pages"));
  return response;
}

} // namespace troupe::actors::store
