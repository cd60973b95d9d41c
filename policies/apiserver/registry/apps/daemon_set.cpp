#include "policies/api/schema/equality.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/apiserver/fields/apps_v1.hpp"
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
    if (appsv1::daemon_set_update_strategy(strategy).type() == "RollingUpdate")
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
  auto text = appsv1::daemon_set(body).annotations()[template_generation];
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

void check_daemon_update(report& out, const appsv1::daemon_set_spec_field& spec) {
  const auto type = spec.update_strategy().type();
  if (type == "OnDelete") return;
  if (type != "RollingUpdate")
    return out.add_shown(api::field_error_type::not_supported, spec.update_strategy(),
                         shown_as("apps.v1.DaemonSetUpdateStrategy", spec.update_strategy().raw()),
                         "supported values: \"RollingUpdate\", \"OnDelete\"");
  const auto rolling = spec.update_strategy().rolling_update();
  if (!rolling) return out.required(rolling);
  const auto unavailable = rolling.max_unavailable(), surge = rolling.max_surge();
  for (const auto& field : {unavailable, surge}) {
    check_count_or_percent(out, field);
    check_at_most_all(out, field);
  }
  if (number_of(unavailable.raw()) != 0 && number_of(surge.raw()) != 0)
    out.invalid(surge, surge.raw(), "may not be set when maxUnavailable is non-zero");
  if (number_of(unavailable.raw()) == 0 && number_of(surge.raw()) == 0)
    out.required(unavailable, "cannot be 0 when maxSurge is 0");
}

void check_daemon_set(report& out, const json::object& body) {
  const auto spec = appsv1::daemon_set_field(body).spec();
  const auto selector = spec.selector();
  check_label_selector(out, selector);
  const auto shape = spec.template_();
  const auto labels = shape.metadata().labels();
  auto parsed = api::label_selector::from_document(selector.if_object());
  if (parsed && !parsed->matches(labels.document()))
    out.invalid_shown(labels, shown_map(labels.if_object()), "`selector` does not match template `labels`");
  if (selector && parsed && parsed->selects_everything())
    out.invalid_shown(selector, shown_selector(selector.raw()), "empty selector is invalid for daemonset");
  check_template(out, shape, shape.document());
  check_kept_running(out, shape, shape.document(), "DaemonSet");
  check_not_negative(out, spec.min_ready_seconds());
  check_daemon_update(out, spec);
  check_not_negative(out, spec.revision_history_limit());
}

void check_daemon_set_status(report& out, const json::object& body, const json::object& old) {
  const auto status = appsv1::daemon_set_field(body).status();
  for (const auto& field :
       {status.current_number_scheduled(), status.number_misscheduled(), status.desired_number_scheduled(),
        status.number_ready(), status.observed_generation(), status.updated_number_scheduled(),
        status.number_available(), status.number_unavailable(), status.collision_count()})
    check_not_negative(out, field);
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
    {"Node Selector", "string", "", 0, "Labels of the nodes that should run the pod.", cell([](appsv1::daemon_set set) {
       return label_pairs(&set.spec().template_().spec().node_selector().document());
     })},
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
