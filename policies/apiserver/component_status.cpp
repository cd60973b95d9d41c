#include "policies/apiserver/component_status.hpp"

namespace troupe::policies::cluster {

namespace {

api::object_ptr health_of(std::string_view name, std::string_view trouble) {
  api::json::object condition{{"type", "Healthy"}, {"status", trouble.empty() ? "True" : "False"}};
  condition[trouble.empty() ? "message" : "error"] = trouble.empty() ? "ok" : trouble;
  api::json::object body{{"kind", "ComponentStatus"}, {"apiVersion", "v1"}};
  api::set_at(body, {"metadata", "name"}, api::json::string(name));
  body["conditions"].emplace_array().push_back(std::move(condition));
  return api::object::make(std::move(body));
}

} // namespace

std::vector<api::object_ptr> component_statuses(const std::optional<api::object_table>& leases, api::time_point now) {
  constexpr std::string_view silent = "the store does not respond";
  auto elected = [&](const std::string& name) {
    if (!leases) return health_of(name, silent);
    const auto lease = leases->find({"kube-system", "kube-" + name});
    const auto renewed = lease ? api::parse_time(api::string_at(lease->spec(), {"renewTime"})) : std::nullopt;
    const bool held = renewed && !api::string_at(lease->spec(), {"holderIdentity"}).empty() &&
                      *renewed + std::chrono::seconds(api::int_at(lease->spec(), {"leaseDurationSeconds"})) > now;
    return health_of(name, held ? "" : "no node holds its Lease");
  };
  return {elected("scheduler"), elected("controller-manager"), health_of("etcd-0", leases ? "" : silent)};
}

} // namespace troupe::policies::cluster
