#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"

namespace troupe::policies::kinds {

namespace {

void check_pod_template_object(report& out, const json::object& body) {
  check_template(out, field_path("template"), object_or_empty(body, {"template"}));
}

void warn_pod_template(texts& out, const change& c) {
  constexpr field_path at("template");
  auto* pod = c.respecified() ? api::object_at(c.body, {"template"}) : nullptr;
  if (pod) about_pod(out, at, *pod);
}

constexpr column pod_template_columns[] = {
    name_column,
    {"Containers", "string", "", 0, "Names of the containers.",
     [](const row& r) { return json::value(container_list(object_at(r.body, {"template", "spec"}), "name")); }},
    {"Images", "string", "", 0, "Images of the containers.",
     [](const row& r) { return json::value(container_list(object_at(r.body, {"template", "spec"}), "image")); }},
    {"Pod Labels", "string", "", 0, "Labels of pods created from the template.",
     [](const row& r) { return json::value(label_pairs(object_at(r.body, {"template", "metadata", "labels"}))); }},
};

} // namespace

kind pod_template_kind() {
  return {.defaults = set_template,
          .valid = {.always = check_pod_template_object},
          .warn = warn_pod_template,
          .columns = table_columns<pod_template_columns>};
}

} // namespace troupe::policies::kinds
