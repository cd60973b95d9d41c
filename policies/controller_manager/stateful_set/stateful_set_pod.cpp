#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <unordered_map>
#include <unordered_set>

namespace troupe::policies::controllers {

namespace {

void set_stateful_labels(json::object& pod, const std::string& name, std::int64_t ordinal) {
  edit_metadata(pod).set_in_labels(pod_name_label, name).set_in_labels(pod_index_label, std::to_string(ordinal));
}

/// The claims take the place of volumes that the template calls the same.
void set_stateful_volumes(const api::object& set, json::object& pod, std::int64_t ordinal) {
  const auto claims = appsv1::stateful_set(set).spec().volume_claim_templates();
  if (claims.empty()) return;
  const auto spec = corev1::pod_editor(pod).spec();
  const json::array before = spec.view().volumes().document();
  spec.clear_volumes();
  std::unordered_set<std::string_view> replaced;
  for (const auto claim : claims) {
    replaced.insert(claim.name());
    const auto source = spec.add_to_volumes().set_name(claim.name()).persistent_volume_claim();
    source.set_claim_name(stateful_claim_name(set, claim.name(), ordinal));
  }
  for (const corev1::volume volume : before)
    if (!replaced.contains(volume.name())) spec.add_to_volumes(volume);
}

} // namespace

std::optional<stateful_identity> stateful_identity_of(std::string_view pod_name) noexcept {
  auto dash = pod_name.rfind('-');
  if (dash == pod_name.npos) return std::nullopt;
  auto digits = pod_name.substr(dash + 1);
  const auto ordinal = troupe::text::parse_integer<std::int32_t>(digits);
  if (!ordinal || (digits.size() > 1 && digits.front() == '0')) return std::nullopt;
  return stateful_identity{pod_name.substr(0, dash), *ordinal};
}

std::string stateful_pod_name(const api::object& set, std::int64_t ordinal) {
  return fmt::format("{}-{}", set.name(), ordinal);
}

std::string stateful_claim_name(const api::object& set, std::string_view claim_template, std::int64_t ordinal) {
  return fmt::format("{}-{}-{}", claim_template, set.name(), ordinal);
}

ordinal_range ordinals_of(appsv1::stateful_set set) noexcept {
  return {set.spec().ordinals().start(), set.spec().replicas().value_or(1)};
}

json::object stateful_pod(const api::object& set, corev1::pod_template_spec pod_template, std::string_view revision,
                          std::int64_t ordinal) {
  auto name = stateful_pod_name(set, ordinal);
  auto body = pod_from_template(pod_template, set, "apps/v1", "StatefulSet");
  edit_metadata(body).set_name(name);
  set_stateful_labels(body, name, ordinal);
  edit_metadata(body).set_in_labels(revision_hash_label, revision);
  corev1::pod_editor(body).spec().set_hostname(name).set_subdomain(appsv1::stateful_set(set).spec().service_name());
  set_stateful_volumes(set, body, ordinal);
  return body;
}

bool has_stateful_labels(const api::object& pod) noexcept { return label_of(pod, pod_name_label) == pod.name(); }

bool has_stateful_volumes(const api::object& set, const api::object& pod) {
  auto identity = stateful_identity_of(pod.name());
  std::unordered_map<std::string_view, std::string_view> claim_by_volume;
  for (const auto volume : corev1::pod(pod).spec().volumes())
    claim_by_volume.emplace(volume.name(), volume.persistent_volume_claim().claim_name());
  return identity && std::ranges::all_of(appsv1::stateful_set(set).spec().volume_claim_templates(), [&](auto claim) {
           return claim_by_volume[claim.name()] == stateful_claim_name(set, claim.name(), identity->ordinal);
         });
}

json::object corrected_stateful_pod(const api::object& set, const api::object& pod) {
  auto body = editable(pod);
  auto identity = stateful_identity_of(pod.name());
  if (!identity) return body;
  set_stateful_labels(body, std::string(pod.name()), identity->ordinal);
  if (!has_stateful_volumes(set, pod)) set_stateful_volumes(set, body, identity->ordinal);
  return body;
}

} // namespace troupe::policies::controllers
