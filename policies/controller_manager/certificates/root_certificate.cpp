#include "policies/controller_manager/certificates/root_certificate.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/service_account/service_account.hpp"

namespace troupe::policies::controllers {

namespace {

const api::group_resource config_maps_type{"", "configmaps"};
constexpr std::string_view description_key = "kubernetes.io/description";
constexpr std::string_view description =
    "Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the "
    "internal "
    "service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.";

} // namespace

plan plan_root_certificate(const root_certificate_view& view, const api::object_key& key, api::time_point) {
  plan out;
  if (!is_alive(view.namespaces.find(key).get())) return out;
  json::value data = json::object{{"ca.crt", view.certificate}};
  auto current = view.config_maps.find({key.name, std::string(root_certificate_name)});
  if (!current) {
    auto s = create(config_maps_type,
                    {{"apiVersion", "v1"},
                     {"kind", "ConfigMap"},
                     {"metadata", json::object{{"name", root_certificate_name},
                                               {"namespace", key.name},
                                               {"annotations", json::object{{description_key, description}}}}},
                     {"data", std::move(data)}});
    s.exists_is_success = true;
    out.then(std::move(s));
    return out;
  }
  const auto has = corev1::config_map(*current).data();
  if (text::equal_json(has.document(), data.get_object()) && current->annotations().contains(description_key))
    return out;
  auto body = editable(*current);
  corev1::config_map_editor(body).set_data(data);
  edit_metadata(body).set_in_annotations(description_key, description);
  out.then(update(config_maps_type, std::move(body)));
  return out;
}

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
