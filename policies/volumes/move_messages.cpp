#include "policies/volumes/move_messages.hpp"
#include "policies/api/json.hpp"
#include "policies/api/untrusted_json.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

std::string transfer_request::encode() const {
  api::json::object document{{"id", move_id}, {"handle", handle}, {"volume", volume}, {"capacity", capacity}};
  if (bytes) document["bytes"] = *bytes;
  return api::json::serialize(document);
}

transfer_response transfer_response::decode(std::string_view encoded) {
  const auto document = api::parse_untrusted(encoded).value_or(api::json::object());
  return {.bytes = std::clamp<std::int64_t>(api::int_at(document, {"bytes"}), 0, std::int64_t{1} << 48),
          .is_complete = api::bool_at(document, {"complete"}),
          .files = api::int_at(document, {"files"}),
          .is_done = api::bool_at(document, {"done"}),
          .is_hidden = api::bool_at(document, {"hidden"})};
}

} // namespace troupe::policies::cluster
