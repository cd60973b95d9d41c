#include "policies/controller_manager/certificates/bootstrap_token.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/base64.hpp"

namespace troupe::policies::controllers {

bool is_bootstrap_token(const api::object& secret) noexcept {
  return secret.ns() == "kube-system" && api::secret_type(secret) == "bootstrap.kubernetes.io/token";
}

plan plan_bootstrap_token(const api::object_table& secrets, const api::object_key& key, api::time_point now) {
  plan out;
  auto secret = secrets.find(key);
  if (!secret || !is_bootstrap_token(*secret) || secret->deleting()) return out;
  auto text = text::decode_base64(corev1::secret(*secret).data()["expiration"]);
  if (text && text->empty()) return out; // It holds for ever.
  auto end = text ? api::parse_time(*text) : std::nullopt;
  if (end && *end > now) {
    out.look_again_after(*end - now);
    return out;
  }
  out.then(remove({"", "secrets"}, *secret));
  out.reason = "the token has expired";
  return out;
}

} // namespace troupe::policies::controllers
