#include "policies/controller_manager/certificates/bundle_publisher.hpp"
#include "policies/api/trust_anchors.hpp"

namespace troupe::policies::controllers {

plan plan_serving_bundle(const api::object_table& bundles, std::string_view authority) {
  plan out;
  if (trust::parse_pem(authority).empty()) return out;
  auto creation = create(trust::bundles_type, trust::serving_bundle(authority));
  creation.exists_is_success = true;
  const auto current = bundles.find(creation.key);
  if (!current) {
    out.then(creation);
  } else if (api::string_at(current->spec(), {"trustBundle"}) != authority) {
    auto body = editable(*current);
    api::set_at(body, {"spec", "trustBundle"}, json::value(authority));
    out.then(update(trust::bundles_type, std::move(body)));
  }
  for (const auto& other : bundles)
    if (other != current && !other->deleting() &&
        api::string_at(other->spec(), {"signerName"}) == trust::serving_signer)
      out.then(remove(trust::bundles_type, *other));
  return out;
}

} // namespace troupe::policies::controllers
