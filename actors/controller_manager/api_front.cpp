#include "actors/controller_manager/bindings.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/apiserver/interface/default_flows.hpp"
#include "policies/apiserver/interface/type_check.hpp"
#include "policies/controller_manager/api_config/flow_configuration.hpp"
#include "policies/controller_manager/api_config/local_api_services.hpp"
#include "policies/controller_manager/api_config/policy_status.hpp"
#include "policies/controller_manager/api_config/role_aggregation.hpp"

/// Controllers of the objects that configure the API server.
namespace troupe::actors::controller {

namespace {

using controllers::definitions_type;

std::vector<api::group_resource> custom_types(const policies::schema::registry& types) {
  std::vector<api::group_resource> out;
  for (auto& type : types.all())
    if (type.custom && type.storage_version) out.push_back(type.storage);
  return out;
}

} // namespace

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

binding local_api_services() {
  using controllers::api_services_type;
  // Every cluster has a namespace, which triggers the first plan.
  return {.name = "apiservice-registration",
          .types = {api_services_type, definitions_type, {"", "namespaces"}},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables&, const enqueue& add) {
                if (!type.group.empty() || (c.after && c.after->name() == "default")) add({"", "local"});
              },
          .plan =
              [](const tables& view, const api::object_key&, api::time_point) {
                return controllers::plan_local_api_services(view.of(api_services_type), view.of(definitions_type));
              }};
}

binding policy_status(environment_ptr env) {
  using controllers::validating_policies_type;
  return {.name = "validatingadmissionpolicy-status",
          .types = {validating_policies_type},
          .keys = changed_key,
          .plan = [env = std::move(env)](const tables& view, const api::object_key& key, api::time_point) {
            return controllers::plan_policy_status(view.of(validating_policies_type).find(key), *env->types());
          }};
}

binding definition_names() {
  return {.name = "crd-naming",
          .types = {definitions_type},
          .keys =
              [](const api::group_resource&, const informer::change& c, const tables& view, const enqueue& add) {
                own_key(c, add);
                if (!c.before) return;
                for (auto& key : controllers::waiting_for_names(view.of(definitions_type), *c.before))
                  add(key);
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_definition_names(view.of(definitions_type), key, now);
              },
          // Two at a time could both take one name.
          .in_work_max = 1};
}

binding definition_removal() {
  return {.name = "crd-finalizer",
          .types = {definitions_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto definition =
                    type == definitions_type ? c.after.pointer() : view.of(definitions_type).find({"", type.text()});
                if (definition && definition->deleting()) add(definition->key());
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                const auto type = api::parse_group_resource(key.name);
                auto* objects = policies::schema::registry::builtin().find_stored(type) ? nullptr : &view.of(type);
                return controllers::plan_definition_removal(view.of(definitions_type), objects, key, now);
              },
          .more_types = custom_types};
}

binding role_aggregation() {
  static const api::group_resource cluster_roles{"rbac.authorization.k8s.io", "clusterroles"};
  return {.name = "clusterrole-aggregation",
          .types = {cluster_roles},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto *before = c.before.pointer().get(), *after = c.after.pointer().get();
                for (auto& key : controllers::aggregated_by(view.of(type), before, after))
                  add(key);
              },
          .plan = [](const tables& view, const api::object_key& key,
                     api::time_point) { return controllers::plan_role_aggregation(view.of(cluster_roles), key); }};
}

} // namespace troupe::actors::controller
