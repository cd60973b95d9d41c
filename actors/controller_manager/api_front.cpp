#include "actors/controller_manager/bindings.hpp"
#include "policies/apiserver/interface/default_flows.hpp"
#include "policies/apiserver/interface/type_check.hpp"
#include "policies/controller_manager/api_config/flow_configuration.hpp"
#include "policies/controller_manager/api_config/policy_status.hpp"

/// Controllers of the objects that configure the API server.
namespace troupe::actors::controller {

binding flow_configuration() {
  using policies::flow_control::levels_type, policies::flow_control::schemas_type;
  // A namespace is what every cluster has, so that the first plan is made.
  return {.name = "flow-configuration",
          .types = {schemas_type, levels_type, {"", "namespaces"}},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables&, const enqueue& add) {
                if (!type.group.empty() || (c.after && c.after->name() == "kube-system")) add({"", "catch-all"});
              },
          .plan =
              [](const tables& view, const api::object_key&, api::time_point now) {
                return controllers::plan_flow_configuration(view.of(schemas_type), view.of(levels_type), now);
              }};
}

binding policy_status(environment_ptr env) {
  using controllers::validating_policies_type;
  return {.name = "validatingadmissionpolicy-status",
          .types = {validating_policies_type},
          .keys = [](const api::group_resource&, const informer::change& c, const tables&,
                     const enqueue& add) { own_key(c, add); },
          .plan =
              [env = std::move(env)](const tables& view, const api::object_key& key, api::time_point) {
                return controllers::plan_policy_status(view.of(validating_policies_type).find(key), *env->types());
              }};
}

} // namespace troupe::actors::controller
