#include "policies/api/views/apps_v1.hpp"
#include "policies/apiserver/fields/apps_v1.hpp"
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
    if (appsv1::deployment_strategy(strategy).type() == "RollingUpdate")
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

void check_strategy(report& out, const appsv1::deployment_strategy_field& strategy) {
  const auto rolling = strategy.rolling_update();
  if (strategy.type() == "Recreate") {
    if (rolling) out.forbidden(rolling, "may not be specified when strategy `type` is 'Recreate'");
  } else if (strategy.type() != "RollingUpdate") {
    out.add_shown(api::field_error_type::not_supported, strategy,
                  shown_as("apps.v1.DeploymentStrategy", strategy.raw()),
                  "supported values: \"Recreate\", \"RollingUpdate\"");
  } else if (!rolling) {
    out.required(rolling, "this should be defaulted and never be nil");
  } else {
    const auto unavailable = rolling.max_unavailable(), surge = rolling.max_surge();
    check_count_or_percent(out, unavailable);
    check_count_or_percent(out, surge);
    if (number_of(unavailable.raw()) == 0 && number_of(surge.raw()) == 0)
      out.invalid(unavailable, unavailable.raw(), "may not be 0 when `maxSurge` is 0");
    check_at_most_all(out, unavailable);
  }
}

void check_deployment(report& out, const json::object& body) {
  const auto spec = appsv1::deployment_field(body).spec();
  check_not_negative(out, spec.replicas());
  check_controller_selector(out, spec.document(), "deployment");
  check_controlled_template(out, spec, spec.document());
  check_strategy(out, spec.strategy());
  const auto deadline = spec.progress_deadline_seconds();
  for (const auto& field : {spec.min_ready_seconds(), spec.revision_history_limit(), deadline})
    check_not_negative(out, field);
  if (deadline.is_set() && *deadline <= *spec.min_ready_seconds())
    out.invalid(deadline, "must be greater than minReadySeconds");
}

void check_deployment_status(report& out, const json::object& body, const json::object& old) {
  check_replica_counts(out, body,
                       {"observedGeneration", "replicas", "updatedReplicas", "readyReplicas", "availableReplicas",
                        "unavailableReplicas", "terminatingReplicas", "collisionCount"},
                       {"updatedReplicas", "readyReplicas", "availableReplicas"}, "readyReplicas");
  check_collisions(out, body, old);
}

json::value deployment_selector(const row& r) {
  auto selector = api::label_selector::from_document(appsv1::deployment_field(r.body).spec().selector().if_object());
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
