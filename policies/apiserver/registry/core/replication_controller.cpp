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
  if (auto* labels = api::object_at(*pod, {"metadata", "labels"})) {
    auto copy = *labels;
    if (api::object_or_empty(*spec, {"selector"}).empty()) (*spec)["selector"] = copy;
    auto* own = api::object_at(body, {"metadata", "labels"});
    if (!own || own->empty()) api::set_at(body, {"metadata", "labels"}, std::move(copy));
  }
  set_template(body["spec"].get_object());
}

void check_replication_controller(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  auto* selector = api::object_at(spec, {"selector"});
  check_not_negative(out, spec_at, spec, "minReadySeconds");
  if (!selector || selector->empty()) out.required(spec_at / "selector");
  check_not_negative(out, spec_at, spec, "replicas");
  auto at = spec_at / "template";
  auto* pod = api::object_at(spec, {"template"});
  if (!pod) return out.required(at);
  auto* labels = api::object_at(*pod, {"metadata", "labels"});
  bool matches = true;
  for (const auto [key, value] : api::string_map(selector))
    matches &= labels && api::string_at(*labels, {key}) == value && labels->contains(key);
  if (!matches)
    out.invalid_shown(at / "metadata.labels", shown_map(labels), "`selector` does not match template `labels`");
  check_template(out, at, *pod);
  check_kept_running(out, at, *pod, "ReplicationController");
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
     [](const row& r) { return json::value(label_pairs(object_at(r.body, {"spec", "selector"}))); }},
};

} // namespace

kind replication_controller_kind() {
  return {.defaults = set_replication_controller,
          .valid = {.always = check_replication_controller, .status = check_replica_set_status, .name = is_long_name},
          .warn = warn_replicated,
          .columns = table_columns<replication_controller_columns>};
}

} // namespace troupe::policies::kinds
