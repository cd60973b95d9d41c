#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// Load that must not notice what happens: objects written by hand, and deployments that nobody changes.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;

namespace {

struct user_object {
  apiserver::resource_path type;
  json::object body;
};

json::object endpoints(const std::string& name) {
  auto out = manifest("v1", "Endpoints", name, "default");
  out["subsets"] = json::parse(R"([{"addresses":[{"ip":"192.0.2.7"}],"ports":[{"port":5432,"protocol":"TCP"}]}])");
  return out;
}

void own(json::object& body, std::string_view api_version, std::string_view kind) {
  json::object owner{{"apiVersion", api_version}, {"kind", kind}, {"name", "elsewhere"}, {"uid", "elsewhere"}};
  body["metadata"].as_object()["ownerReferences"].emplace_array().push_back(std::move(owner));
}

/// What looks like the work of a controller that has forgotten to tidy up.
std::vector<user_object> written_by_hand(std::uint32_t number) {
  auto name = fmt::format("by-hand-{}", number);
  const apiserver::resource_path endpoint_type{"", "v1", "endpoints"};
  std::vector<user_object> out;
  // Endpoints without a service, as a lock, and of a service without a selector.
  out.push_back({endpoint_type, endpoints(name + "-alone")});
  out.push_back({endpoint_type, manifest("v1", "Endpoints", name + "-lock", "default")});
  out.back().body["metadata"].as_object()["annotations"] =
      json::object{{"control-plane.alpha.kubernetes.io/leader", "{}"}};
  out.push_back({{"", "v1", "services"}, manifest("v1", "Service", name, "default")});
  out.back().body["spec"] = json::parse(R"({"ports":[{"port":80}]})");
  out.push_back({endpoint_type, endpoints(name)});
  // A slice that another controller looks after.
  out.push_back({{"discovery.k8s.io", "v1", "endpointslices"},
                 manifest("discovery.k8s.io/v1", "EndpointSlice", name + "-slice", "default")});
  auto& slice = out.back().body;
  slice["metadata"].as_object()["labels"] =
      json::object{{"kubernetes.io/service-name", name}, {"endpointslice.kubernetes.io/managed-by", "people"}};
  slice["addressType"] = "IPv4";
  slice["endpoints"].emplace_array();
  slice["ports"].emplace_array();
  // Owners that nobody here can look up: of a type that is not served, and in a namespace that is not said.
  out.push_back({config_maps, manifest("v1", "ConfigMap", name + "-of-widget", "default")});
  own(out.back().body, "example.com/v1", "Widget");
  out.push_back({{"rbac.authorization.k8s.io", "v1", "clusterroles"},
                 manifest("rbac.authorization.k8s.io/v1", "ClusterRole", name)});
  own(out.back().body, "v1", "ConfigMap");
  out.back().body["rules"].emplace_array();
  out.push_back({{"", "v1", "serviceaccounts"}, manifest("v1", "ServiceAccount", name, "default")});
  out.push_back(
      {{"coordination.k8s.io", "v1", "leases"}, manifest("coordination.k8s.io/v1", "Lease", name, "kube-node-lease")});
  return out;
}

} // namespace

void place_bystanders(run_context& run, checker& checks) {
  for (std::uint32_t n = 0; n < run.load().handwritten.sets; ++n)
    for (auto& w : written_by_hand(n)) {
      api::object_key key{std::string(api::string_at(w.body, {"metadata", "namespace"})),
                          std::string(api::string_at(w.body, {"metadata", "name"}))};
      checks.expect_untouched(api::storage_key({w.type.group, w.type.resource}, key));
      run.create_object(w.type, std::move(w.body));
    }
  for (std::uint32_t n = 0; n < run.load().steady.deployments; ++n) {
    auto name = fmt::format("{}{}", policies::chaos::steady_record::prefix, n);
    auto pod = app_template(name, main_container("steady:1"));
    run.create_object(deployments,
                      replicated("Deployment", name, "default", run.load().steady.replicas, std::move(pod)));
  }
}

} // namespace troupe::tools::chaos
