#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "policies/api/list_index.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/controller/plan.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

const json::array& claim_templates_of(const api::object& set) {
  static const json::array none;
  auto* found = api::array_at(set.spec(), {"volumeClaimTemplates"});
  return found ? *found : none;
}

std::string_view template_name(const json::value& claim_template) {
  return api::string_at(claim_template, {"metadata", "name"});
}

void set_stateful_labels(json::object& pod, const std::string& name, std::int64_t ordinal) {
  auto& labels = api::ensure_object(pod, {"metadata", "labels"});
  labels[pod_name_label] = name;
  labels[pod_index_label] = std::to_string(ordinal);
}

/// The claims take the place of volumes that the template calls the same.
void set_stateful_volumes(const api::object& set, json::object& pod, std::int64_t ordinal) {
  auto& claims = claim_templates_of(set);
  if (claims.empty()) return;
  json::array volumes;
  for (auto& c : claims)
    volumes.push_back(json::object{
        {"name", template_name(c)},
        {"persistentVolumeClaim", json::object{{"claimName", stateful_claim_name(set, template_name(c), ordinal)}}}});
  const api::list_index templates(&claims, {"metadata", "name"});
  if (auto* others = api::array_at(pod, {"spec", "volumes"}))
    for (auto& v : *others)
      if (!templates.find(api::string_at(v, {"name"}))) volumes.push_back(v);
  api::set_at(pod, {"spec", "volumes"}, std::move(volumes));
}

} // namespace

std::optional<stateful_identity> stateful_identity_of(std::string_view pod_name) noexcept {
  auto dash = pod_name.rfind('-');
  if (dash == pod_name.npos) return std::nullopt;
  auto digits = pod_name.substr(dash + 1);
  if (digits.empty() || (digits.size() > 1 && digits.front() == '0')) return std::nullopt;
  std::int32_t ordinal = 0;
  auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), ordinal);
  if (error != std::errc{} || end != digits.data() + digits.size()) return std::nullopt;
  return stateful_identity{pod_name.substr(0, dash), ordinal};
}

std::string stateful_pod_name(const api::object& set, std::int64_t ordinal) {
  return fmt::format("{}-{}", set.name(), ordinal);
}

std::string stateful_claim_name(const api::object& set, std::string_view claim_template, std::int64_t ordinal) {
  return fmt::format("{}-{}-{}", claim_template, set.name(), ordinal);
}

ordinal_range ordinals_of(const api::object& set) noexcept {
  return {api::int_at(set.spec(), {"ordinals", "start"}), api::int_at(set.spec(), {"replicas"}, 1)};
}

json::object stateful_pod(const api::object& set, const json::object& pod_template, std::string_view revision,
                          std::int64_t ordinal) {
  auto name = stateful_pod_name(set, ordinal);
  auto body = pod_from_template(pod_template, set, "apps/v1", "StatefulSet");
  api::set_at(body, {"metadata", "name"}, json::value(name));
  set_stateful_labels(body, name, ordinal);
  api::set_at(body, {"metadata", "labels", revision_hash_label}, json::value(revision));
  api::set_at(body, {"spec", "hostname"}, json::value(name));
  api::set_at(body, {"spec", "subdomain"}, json::value(api::string_at(set.spec(), {"serviceName"})));
  set_stateful_volumes(set, body, ordinal);
  return body;
}

bool has_stateful_labels(const api::object& pod) noexcept {
  return api::string_at(pod.labels(), {pod_name_label}) == pod.name();
}

bool has_stateful_volumes(const api::object& set, const api::object& pod) {
  auto identity = stateful_identity_of(pod.name());
  const api::list_index volumes(api::array_at(pod.spec(), {"volumes"}), {"name"});
  return identity && std::ranges::all_of(claim_templates_of(set), [&](auto& c) {
    auto claim = stateful_claim_name(set, template_name(c), identity->ordinal);
    auto* volume = volumes.find(template_name(c));
    return volume && api::string_at(*volume, {"persistentVolumeClaim", "claimName"}) == claim;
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
