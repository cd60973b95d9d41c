#include "policies/apiserver/warnings/parts.hpp"

namespace troupe::policies::warnings {

texts about_status(const api::group_version_kind& kind, const json::object& body) {
  texts out;
  constexpr field_path ingress_at("status.loadBalancer.ingress");
  if (kind.kind == "Service" || kind.kind == "Ingress")
    for (const auto& [at, entry] : objects_in(ingress_at, api::array_at(body, {"status", "loadBalancer", "ingress"})))
      about_ip(out, at, api::string_at(entry, {"ip"}));
  if (kind.kind != "Pod") return out;
  for (const auto* list : {"podIPs", "hostIPs"})
    for (const auto& [at, entry] : objects_in(validation::status_at / list, api::array_at(body, {"status", list})))
      about_ip(out, at / "ip", api::string_at(entry, {"ip"}));
  return out;
}

texts on_create(rule kind, const json::object& body) {
  texts out;
  if (kind) kind(out, {body, nullptr});
  return out;
}

texts on_update(rule kind, const json::object& body, const json::object& old) {
  texts out;
  if (kind) kind(out, {body, &old});
  return out;
}

std::string_view on_use(const api::group_version_kind& kind) noexcept {
  if (kind.group.empty() && kind.kind == "Endpoints")
    return "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice";
  if (kind.group.empty() && kind.kind == "ComponentStatus") return "v1 ComponentStatus is deprecated in v1.19+";
  return {};
}

} // namespace troupe::policies::warnings
