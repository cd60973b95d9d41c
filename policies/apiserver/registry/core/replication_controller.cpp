#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/replica_rules.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"

namespace troupe::policies::kinds {

namespace {

void set_replication_controller(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  fill_absent(*spec, "replicas", 1);
  auto* pod = object_in(*spec, "template");
  if (!pod) return;
  if (const auto labels = corev1::pod_template_spec(pod).metadata().labels()) {
    auto copy = labels.document();
    if (corev1::replication_controller_spec(spec).selector().empty()) (*spec)["selector"] = copy;
    if (corev1::replication_controller(body).labels().empty())
      api::set_at(body, {"metadata", "labels"}, std::move(copy));
  }
  set_template(body["spec"].get_object());
}

void check_replication_controller(report& out, const json::object& body) {
  const auto spec = corev1::replication_controller_field(body).spec();
  const auto selector = spec.selector();
  check_not_negative(out, spec.min_ready_seconds());
  if (selector.document().empty()) out.required(selector);
  check_not_negative(out, spec.replicas());
  const auto pod = spec.template_();
  if (!pod) return out.required(pod);
  const auto labels = pod.metadata().labels();
  bool matches = true;
  for (const auto [key, value] : api::string_map(selector.if_object()))
    matches &= api::string_map(labels.if_object()).find(key) == value;
  if (!matches) out.invalid_shown(labels, shown_map(labels.if_object()), "`selector` does not match template `labels`");
  check_template(out, pod, pod.document());
  check_kept_running(out, pod, pod.document(), "ReplicationController");
}

constexpr column replication_controller_columns[] = {
    name_column,
    desired_column,
    current_column,
    ready_column,
    age_column,
    containers_column,
    images_column,
    {"Selector", "string", "", 1, "Label selector for the object's pods.",
     [](const row& r) { return json::value(label_pairs(workload_in(r).spec().selector().if_object())); }},
};

} // namespace

kind replication_controller_kind() {
  return {.defaults = set_replication_controller,
          .valid = {.always = check_replication_controller, .status = check_replica_set_status, .name = is_long_name},
          .warn = warn_replicated,
          .columns = table_columns<replication_controller_columns>};
}

} // namespace troupe::policies::kinds
