#include "policies/apiserver/registry/core/pod/template.hpp"
#include "policies/api/selector.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/pod/profile_annotations.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

void check_template_metadata(report& out, const field_path& at, const json::object& document) {
  const corev1::pod_template_spec_field pod(at, document);
  check_labels(out, pod.metadata().labels());
  check_annotations(out, pod.metadata().annotations());
}

void check_template(report& out, const field_path& at, const json::object& document) {
  const corev1::pod_template_spec_field pod(at, document);
  check_labels(out, pod / "labels", pod.metadata().labels().if_object());
  check_annotations(out, pod / "annotations", pod.metadata().annotations().if_object());
  check_profile_annotations(out, pod / "annotations", pod);
  check_pod_spec(out, pod.spec(), nullptr);
  if (!pod.spec().ephemeral_containers().empty())
    out.forbidden(pod.spec().ephemeral_containers(), "ephemeral containers not allowed in pod template");
}

void check_kept_running(report& out, const field_path& at, const json::object& document, std::string_view kind) {
  const corev1::pod_template_spec_field pod(at, document);
  const auto restart = pod.spec().restart_policy();
  if (restart != "Always") out.not_supported(restart, *restart, {"Always"});
  if (pod.spec().active_deadline_seconds().raw())
    out.forbidden(pod.spec().active_deadline_seconds(),
                  fmt::format("activeDeadlineSeconds in {} is not Supported", kind));
}

bool check_selected(report& out, const field_path& owner_at, const json::object& spec, std::string_view unreadable) {
  auto selector = api::label_selector::from_document(api::object_at(spec, {"selector"}));
  if (!selector) {
    out.invalid_shown(owner_at / "selector", shown_selector(spec.if_contains("selector")), unreadable);
    return false;
  }
  auto* labels = api::object_at(spec, {"template", "metadata", "labels"});
  if (!selector->selects_everything() && !selector->matches(labels ? *labels : no_object))
    out.invalid_shown(owner_at / "template.metadata.labels", shown_map(labels),
                      "`selector` does not match template `labels`");
  return true;
}

void check_controlled_template(report& out, const field_path& owner_at, const json::object& spec) {
  if (!check_selected(out, owner_at, spec, "invalid label selector")) return;
  auto at = owner_at / "template";
  auto& pod = object_or_empty(spec, {"template"});
  check_template(out, at, pod);
  check_kept_running(out, at, pod, "ReplicaSet");
}

std::int64_t number_of(const json::value* value) noexcept {
  if (!value) return 0;
  if (value->is_int64()) return value->get_int64();
  if (value->is_uint64()) return static_cast<std::int64_t>(value->get_uint64());
  return value->is_string() ? text::leading_number<std::int64_t>(value->get_string()) : 0;
}

void check_count_or_percent(report& out, const field_path& at, const json::value* value) {
  if (!value || value->is_null()) return;
  if (value->is_string())
    return out.invalid(at, std::string_view(value->get_string()), is_percent(value->get_string()));
  if (auto number = number_of(value); number < 0) out.invalid(at, number, not_negative);
}

void check_at_most_all(report& out, const field_path& at, const json::value* value) {
  if (value && value->is_string() && value->get_string().ends_with("%") && number_of(value) > 100)
    out.invalid(at, value, "must not be greater than 100%");
}

} // namespace troupe::policies::validation
