#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"

namespace troupe::policies::kinds {

namespace {

void check_pod_template_object(report& out, const json::object& body) {
  const auto pod = corev1::pod_template_field(body).template_();
  check_template(out, pod, pod.document());
}

void warn_pod_template(texts& out, const change& c) {
  const auto pod = corev1::pod_template_field(c.body).template_();
  if (c.respecified() && pod) about_pod(out, pod, pod.document());
}

corev1::pod_template_spec_field template_in(const row& r) { return corev1::pod_template_field(r.body).template_(); }

constexpr column pod_template_columns[] = {
    name_column,
    {"Containers", "string", "", 0, "Names of the containers.",
     [](const row& r) { return json::value(container_list(template_in(r).spec().if_object(), "name")); }},
    {"Images", "string", "", 0, "Images of the containers.",
     [](const row& r) { return json::value(container_list(template_in(r).spec().if_object(), "image")); }},
    {"Pod Labels", "string", "", 0, "Labels of pods created from the template.",
     [](const row& r) { return json::value(label_pairs(template_in(r).metadata().labels().if_object())); }},
};

} // namespace

kind pod_template_kind() {
  return {.defaults = set_template,
          .valid = {.always = check_pod_template_object},
          .warn = warn_pod_template,
          .columns = table_columns<pod_template_columns>};
}

} // namespace troupe::policies::kinds
