#include "policies/volumes/interface/move_messages.hpp"
#include "policies/api/typed_document.hpp"
#include "policies/api/untrusted_json.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

std::string transfer_request::encode() const { return api::json::serialize(api::encode_document(*this)); }

transfer_request transfer_request::decode(std::string_view encoded) {
  return api::decode_document<transfer_request>(api::parse_or_empty(encoded));
}

std::string transfer_response::encode() const { return api::json::serialize(api::encode_document(*this)); }

transfer_response transfer_response::decode(std::string_view encoded) {
  auto out = api::decode_document<transfer_response>(api::parse_untrusted(encoded).value_or(api::json::object()));
  out.bytes = std::clamp<std::int64_t>(out.bytes, 0, std::int64_t{1} << 48);
  return out;
}

} // namespace troupe::policies::cluster
