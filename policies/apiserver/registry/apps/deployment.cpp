#include "policies/api/views/apps_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/replica_rules.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"

namespace troupe::policies::kinds {

namespace {

void set_deployment(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  fill_absent(*spec, "replicas", 1);
  if (auto* strategy = need_object(*spec, "strategy")) {
    fill_blank(*strategy, "type", "RollingUpdate");
    if (api::string_at(*strategy, {"type"}) == "RollingUpdate")
      if (auto* rolling = need_object(*strategy, "rollingUpdate")) {
        fill_absent(*rolling, "maxUnavailable", "25%");
        fill_absent(*rolling, "maxSurge", "25%");
      }
  }
  fill_absent(*spec, "revisionHistoryLimit", revision_history);
  fill_absent(*spec, "progressDeadlineSeconds", 600);
  set_template(*spec);
}

void update_deployment(std::string_view subresource, json::object& body, const json::object& old, const context&) {
  if (subresource != "status") return;
  if (auto* before = api::object_at(old, {"metadata"})) take(body["metadata"].get_object(), *before, "labels");
}

void check_strategy(report& out, const json::object& spec) {
  auto at = spec_at / "strategy";
  auto type = api::string_at(spec, {"strategy", "type"});
  auto* rolling = api::object_at(spec, {"strategy", "rollingUpdate"});
  auto rolling_at = at / "rollingUpdate";
  if (type == "Recreate") {
    if (rolling) out.forbidden(rolling_at, "may not be specified when strategy `type` is 'Recreate'");
  } else if (type != "RollingUpdate") {
    out.add_shown(api::field_error_type::not_supported, at,
                  shown_as("apps.v1.DeploymentStrategy", spec.if_contains("strategy")),
                  "supported values: \"Recreate\", \"RollingUpdate\"");
  } else if (!rolling) {
    out.required(rolling_at, "this should be defaulted and never be nil");
  } else {
    auto *unavailable = rolling->if_contains("maxUnavailable"), *surge = rolling->if_contains("maxSurge");
    check_count_or_percent(out, rolling_at / "maxUnavailable", unavailable);
    check_count_or_percent(out, rolling_at / "maxSurge", surge);
    if (number_of(unavailable) == 0 && number_of(surge) == 0)
      out.invalid(rolling_at / "maxUnavailable", unavailable, "may not be 0 when `maxSurge` is 0");
    check_at_most_all(out, rolling_at / "maxUnavailable", unavailable);
  }
}

void check_deployment(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  check_not_negative(out, spec_at, spec, "replicas");
  check_controller_selector(out, spec, "deployment");
  check_controlled_template(out, spec_at, spec);
  check_strategy(out, spec);
  for (auto name : {"minReadySeconds", "revisionHistoryLimit", "progressDeadlineSeconds"})
    check_not_negative(out, spec_at, spec, name);
  if (absent(spec, "progressDeadlineSeconds")) return;
  if (auto deadline = api::int_at(spec, {"progressDeadlineSeconds"});
      deadline <= api::int_at(spec, {"minReadySeconds"}))
    out.invalid(spec_at / "progressDeadlineSeconds", deadline, "must be greater than minReadySeconds");
}

void check_deployment_status(report& out, const json::object& body, const json::object& old) {
  check_replica_counts(out, body,
                       {"observedGeneration", "replicas", "updatedReplicas", "readyReplicas", "availableReplicas",
                        "unavailableReplicas", "terminatingReplicas", "collisionCount"},
                       {"updatedReplicas", "readyReplicas", "availableReplicas"}, "readyReplicas");
  check_collisions(out, body, old);
}

json::value deployment_selector(const row& r) {
  auto selector = api::label_selector::from_document(object_at(r.body, {"spec", "selector"}));
  return json::value(selector ? selector->text() : "<invalid>");
}

constexpr column deployment_columns[] = {
    name_column,
    {"Ready", "string", "", 0, "Ready replicas out of desired replicas.", ready_of_wanted},
    {"Up-to-date", "string", "", 0, "Replicas that use the current template.",
     cell([](appsv1::deployment deployment) { return deployment.status().updated_replicas(); })},
    {"Available", "string", "", 0, "Replicas that have been ready for minReadySeconds.",
     cell([](appsv1::deployment deployment) { return deployment.status().available_replicas(); })},
    age_column,
    containers_column,
    images_column,
    {"Selector", "string", "", 1, "Label selector for the object's pods.", deployment_selector},
};

} // namespace

kind deployment_kind() {
  return {.defaults = set_deployment,
          .valid = {.always = check_deployment, .update = check_selector_update, .status = check_deployment_status},
          .prepare = {.update = update_deployment},
          .warn = warn_replicated,
          .columns = table_columns<deployment_columns>};
}

} // namespace troupe::policies::kinds
