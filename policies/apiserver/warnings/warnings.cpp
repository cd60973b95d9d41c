#include "policies/apiserver/warnings/parts.hpp"

namespace troupe::policies::warnings {

namespace {

void about_balancer(texts& out, const json::object& body) {
  constexpr field_path at("status.loadBalancer.ingress");
  for_each(api::array_at(body, {"status", "loadBalancer", "ingress"}),
           [&](std::size_t i, const json::object& entry) { about_ip(out, at[i], api::string_at(entry, {"ip"})); });
}

} // namespace

texts about_status(const api::group_version_kind& kind, const json::object& body) {
  texts out;
  if (kind.kind == "Service" || kind.kind == "Ingress") about_balancer(out, body);
  if (kind.kind != "Pod") return out;
  constexpr field_path pods("status.podIPs"), hosts("status.hostIPs");
  auto all = [&](const field_path& at, std::string_view list) {
    for_each(api::array_at(body, {"status", list}), [&](std::size_t i, const json::object& entry) {
      auto one = at[i];
      about_ip(out, one / "ip", api::string_at(entry, {"ip"}));
    });
  };
  all(pods, "podIPs");
  all(hosts, "hostIPs");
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
