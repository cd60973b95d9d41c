#include "policies/controller_manager/api_config/flow_configuration.hpp"
#include "policies/api/views/flowcontrol_v1.hpp"
#include "policies/apiserver/interface/default_flows.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/framework/controller/condition.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

void keep_default_flows(plan& out, const api::group_resource& type, const api::object_table& present,
                        std::vector<json::object> wanted) {
  batch steps;
  for (auto& each : wanted) {
    const std::string name(api::object_view(each).name());
    // Servers go by the cluster's objects once this one is there.
    if (name == flow_control::catch_all) out.then(std::exchange(steps, {}));
    const auto found = present.find({"", name});
    if (!found) {
      steps.push_back(create(type, std::move(each)));
      steps.back().exists_is_success = true;
      continue;
    }
    const bool mandatory = name == flow_control::catch_all || (name == "exempt" && type == flow_control::schemas_type);
    if (!mandatory && annotation_of(*found, flow_control::auto_update) != "true") continue;
    if (api::semantically_equal(found->spec(), each.at("spec"))) continue;
    auto body = editable(*found);
    body["spec"] = each.at("spec");
    steps.push_back(update(type, std::move(body)));
  }
  out.then(std::move(steps));
}

} // namespace

plan plan_flow_configuration(const api::object_table& schemas, const api::object_table& levels, api::time_point now) {
  plan out;
  keep_default_flows(out, flow_control::levels_type, levels, flow_control::default_levels());
  keep_default_flows(out, flow_control::schemas_type, schemas, flow_control::default_schemas());
  if (!out.idle()) return out;
  batch steps;
  for (auto& schema : schemas) {
    const std::string level(flowcontrolv1::flow_schema(*schema).spec().priority_level_configuration().name());
    const bool found = levels.find({"", level}) != nullptr;
    const condition_change dangling{
        "Dangling", found ? "False" : "True", found ? "Found" : "NotFound",
        fmt::format(R"(This FlowSchema references the PriorityLevelConfiguration object named "{}" {})", level,
                    found ? "and it exists" : "but there is no such object")};
    json::object status(schema->status(), json::storage_ptr());
    if (set_condition(status, dangling, now))
      steps.push_back(update_status(flow_control::schemas_type, *schema, std::move(status)));
  }
  out.then(std::move(steps));
  return out;
}

} // namespace troupe::policies::controllers
