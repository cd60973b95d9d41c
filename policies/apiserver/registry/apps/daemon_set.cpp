#include "policies/api/schema/equality.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/replica_rules.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
#include <algorithm>

namespace troupe::policies::kinds {

namespace {

constexpr std::string_view template_generation = "deprecated.daemonset.template.generation";

void set_daemon_set(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  if (auto* strategy = need_object(*spec, "updateStrategy")) {
    fill_blank(*strategy, "type", "RollingUpdate");
    if (api::string_at(*strategy, {"type"}) == "RollingUpdate")
      if (auto* rolling = need_object(*strategy, "rollingUpdate")) {
        fill_absent(*rolling, "maxUnavailable", 1);
        fill_absent(*rolling, "maxSurge", 0);
      }
  }
  fill_absent(*spec, "revisionHistoryLimit", revision_history);
  set_template(*spec);
  // The annotation is a field inside of Kubernetes, which every write brings along.
  if (!api::find(body, {"metadata", "annotations", template_generation}))
    api::set_at(body, {"metadata", "annotations", template_generation}, "0");
}

void set_template_generation(json::object& body, std::int64_t generation) {
  api::set_at(body, {"metadata", "annotations", template_generation}, json::value(std::to_string(generation)));
}

std::int64_t read_template_generation(const json::object& body) {
  auto text = api::string_at(body, {"metadata", "annotations", template_generation});
  std::int64_t number = 0;
  for (char c : text) {
    if (c < '0' || c > '9' || number > 1'000'000'000'000) return 0;
    number = number * 10 + (c - '0');
  }
  return number;
}

void create_daemon_set(json::object& body, const context&) {
  set_template_generation(body, std::max<std::int64_t>(1, read_template_generation(body)));
}

void update_daemon_set(std::string_view, json::object& body, const json::object& old, const context&) {
  const bool changed = !schema::equal_at(schema::builtin_type("apps.v1.DaemonSet"), body, old, {"spec", "template"});
  set_template_generation(body, std::max<std::int64_t>(1, read_template_generation(old)) + (changed ? 1 : 0));
}

void check_daemon_update(report& out, const json::object& spec) {
  auto at = spec_at / "updateStrategy";
  auto type = api::string_at(spec, {"updateStrategy", "type"});
  if (type == "OnDelete") return;
  if (type != "RollingUpdate")
    return out.add_shown(api::field_error_type::not_supported, at,
                         shown_as("apps.v1.DaemonSetUpdateStrategy", spec.if_contains("updateStrategy")),
                         "supported values: \"RollingUpdate\", \"OnDelete\"");
  auto rolling_at = at / "rollingUpdate";
  auto* rolling = api::object_at(spec, {"updateStrategy", "rollingUpdate"});
  if (!rolling) return out.required(rolling_at);
  auto *unavailable = rolling->if_contains("maxUnavailable"), *surge = rolling->if_contains("maxSurge");
  for (auto [name, value] : {std::pair{"maxUnavailable", unavailable}, {"maxSurge", surge}}) {
    check_count_or_percent(out, rolling_at / name, value);
    check_at_most_all(out, rolling_at / name, value);
  }
  if (number_of(unavailable) != 0 && number_of(surge) != 0)
    out.invalid(rolling_at / "maxSurge", surge, "may not be set when maxUnavailable is non-zero");
  if (number_of(unavailable) == 0 && number_of(surge) == 0)
    out.required(rolling_at / "maxUnavailable", "cannot be 0 when maxSurge is 0");
}

void check_daemon_set(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  auto* selector = api::object_at(spec, {"selector"});
  check_label_selector(out, spec_at / "selector", selector);
  auto at = spec_at / "template";
  auto& shape = object_or_empty(spec, {"template"});
  auto* labels = api::object_at(shape, {"metadata", "labels"});
  auto parsed = api::label_selector::from_document(selector);
  if (parsed && !parsed->matches(labels ? *labels : no_object))
    out.invalid_shown(at / "metadata.labels", shown_map(labels), "`selector` does not match template `labels`");
  if (selector && parsed && parsed->selects_everything())
    out.invalid_shown(spec_at / "selector", shown_selector(spec.if_contains("selector")),
                      "empty selector is invalid for daemonset");
  check_template(out, at, shape);
  check_kept_running(out, at, shape, "DaemonSet");
  check_not_negative(out, spec_at, spec, "minReadySeconds");
  check_daemon_update(out, spec);
  check_not_negative(out, spec_at, spec, "revisionHistoryLimit");
}

void check_daemon_set_status(report& out, const json::object& body, const json::object& old) {
  constexpr field_path at("status");
  if (auto* status = api::object_at(body, {"status"}))
    for (auto name :
         {"currentNumberScheduled", "numberMisscheduled", "desiredNumberScheduled", "numberReady", "observedGeneration",
          "updatedNumberScheduled", "numberAvailable", "numberUnavailable", "collisionCount"})
      check_not_negative(out, at, *status, name);
  check_collisions(out, body, old);
}

constexpr column daemon_set_columns[] = {
    name_column,
    {"Desired", "integer", "", 0, "Nodes that should run the pod.",
     cell([](appsv1::daemon_set set) { return set.status().desired_number_scheduled(); })},
    {"Current", "integer", "", 0, "Eligible nodes that run the pod.",
     cell([](appsv1::daemon_set set) { return set.status().current_number_scheduled(); })},
    {"Ready", "integer", "", 0, "Nodes on which the pod is ready.",
     cell([](appsv1::daemon_set set) { return set.status().number_ready(); })},
    {"Up-to-date", "integer", "", 0, "Nodes whose pod uses the current template.",
     cell([](appsv1::daemon_set set) { return set.status().updated_number_scheduled(); })},
    {"Available", "integer", "", 0, "Nodes whose pod has been ready for minReadySeconds.",
     cell([](appsv1::daemon_set set) { return set.status().number_available(); })},
    {"Node Selector", "string", "", 0, "Labels of the nodes that should run the pod.",
     [](const row& r) {
       return json::value(label_pairs(object_at(r.body, {"spec", "template", "spec", "nodeSelector"})));
     }},
    age_column,
    containers_column,
    images_column,
    selector_column,
};

} // namespace

kind daemon_set_kind() {
  return {.defaults = set_daemon_set,
          .valid = {.always = check_daemon_set, .update = check_selector_update, .status = check_daemon_set_status},
          .prepare = {.create = create_daemon_set, .update = update_daemon_set},
          .warn = warn_template,
          .columns = table_columns<daemon_set_columns>};
}

} // namespace troupe::policies::kinds
