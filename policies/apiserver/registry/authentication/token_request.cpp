#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

void set_token_request(json::object& body) {
  if (auto* spec = need_object(body, "spec")) fill_absent(*spec, "expirationSeconds", 3600);
}

} // namespace

kind token_request_kind() { return {.defaults = set_token_request}; }

} // namespace troupe::policies::kinds
