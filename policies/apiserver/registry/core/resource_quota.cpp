#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

void set_resource_quota(json::object& body) {
  if (auto* spec = object_in(body, "spec")) normalize_quantities(*spec, "hard");
  if (auto* status = object_in(body, "status")) {
    normalize_quantities(*status, "hard");
    normalize_quantities(*status, "used");
  }
}

constexpr std::array<std::string_view, 7> scopes{"Terminating",          "NotTerminating", "BestEffort",
                                                 "NotBestEffort",        "PriorityClass",  "CrossNamespacePodAffinity",
                                                 "VolumeAttributesClass"};

/// Whether a quota with this scope may limit the resource.
bool scope_applies(std::string_view scope, std::string_view resource) {
  if (scope == "VolumeAttributesClass") return resource == "persistentvolumeclaims" || resource == "requests.storage";
  if (scope == "BestEffort") return resource == "pods";
  for (auto one : {"pods", "cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"})
    if (resource == one) return true;
  return resource == "requests.ephemeral-storage" || resource == "limits.ephemeral-storage" ||
         resource.starts_with("requests.hugepages-");
}

bool conflicting(const std::set<std::string_view>& chosen) {
  return (chosen.contains("BestEffort") && chosen.contains("NotBestEffort")) ||
         (chosen.contains("Terminating") && chosen.contains("NotTerminating"));
}

void check_scopes(report& out, const corev1::resource_quota_spec_field& spec) {
  const auto list = spec.scopes();
  if (list.empty()) return;
  auto text = shown(list.raw());
  std::set<std::string_view> chosen;
  for (const auto& scope : list) {
    if (!contains(scopes, *scope)) out.invalid_shown(list, text, "unsupported scope");
    for (auto& amount : spec.hard().document())
      if (is_standard_quota_resource(amount.key()) && !scope_applies(*scope, amount.key()))
        out.invalid_shown(list, text, "unsupported scope applied to resource");
    chosen.insert(*scope);
  }
  if (conflicting(chosen)) out.invalid_shown(list, text, "conflicting scopes");
}

void check_selector(report& out, const corev1::resource_quota_spec_field& spec) {
  // Kubernetes reports these errors without the index of the expression.
  const auto list = spec.scope_selector().match_expressions();
  std::set<std::string_view> chosen;
  for (const auto& requirement : list) {
    const auto scope = requirement.scope_name(), operation = requirement.operator_();
    bool has_values = !requirement.values().empty();
    if (!contains(scopes, *scope)) out.invalid(list / "scopeName", *scope, "unsupported scope");
    if (scope != "PriorityClass" && scope != "VolumeAttributesClass" && contains(scopes, *scope) &&
        operation != "Exists")
      out.invalid(list / "operator", *operation,
                  "must be 'Exist' when scope is any of ResourceQuotaScopeTerminating, "
                  "ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or "
                  "ResourceQuotaScopeCrossNamespacePodAffinity");
    if (operation == "In" || operation == "NotIn") {
      if (!has_values)
        out.required(list / "values",
                     "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector");
    } else if (operation == "Exists" || operation == "DoesNotExist") {
      if (has_values)
        out.invalid_shown(list / "values", shown(requirement.values().raw()),
                          "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector");
    } else {
      out.invalid(list / "operator", *operation, "not a valid selector operator");
    }
    chosen.insert(*scope);
  }
  if (conflicting(chosen)) out.invalid_shown(list, shown(spec.scopes().raw()), "conflicting scopes");
}

void check_amounts(report& out, const object_field& amounts) {
  for (auto& amount : amounts.document()) {
    auto name = std::string_view(amount.key());
    check_resource_name(out, amounts.key(name), name);
    if (name.find('/') == std::string_view::npos && !is_standard_quota_resource(name))
      out.invalid(amounts.key(name), name, "must be a standard resource for quota");
    check_resource_amount(out, amounts.key(name), name, amount.value());
  }
}

void check_resource_quota(report& out, const json::object& body) {
  const auto spec = corev1::resource_quota_field(body).spec();
  check_amounts(out, spec.hard());
  check_scopes(out, spec);
  check_selector(out, spec);
}

void check_resource_quota_update(report& out, const json::object& body, const json::object& old) {
  const auto spec = corev1::resource_quota_field(body).spec();
  auto set_of = [](const json::object& quota) {
    std::set<std::string_view> names;
    for (const auto& scope : corev1::resource_quota_field(quota).spec().scopes())
      names.insert(*scope);
    return names;
  };
  if (set_of(body) != set_of(old)) out.invalid_shown(spec.scopes(), shown(spec.scopes().raw()), immutable);
}

void check_resource_quota_status(report& out, const json::object& body, const json::object&) {
  const auto status = corev1::resource_quota_field(body).status();
  check_amounts(out, status.hard());
  check_amounts(out, status.used());
}

void warn_resource_quota(texts& out, const change& c) {
  auto* hard = c.creates() ? api::object_at(c.spec(), {"hard"}) : nullptr;
  if (!hard) return;
  for (std::string_view name : {"cpu", "memory", "storage", "ephemeral-storage"}) {
    auto requests = fmt::format("requests.{}", name), limits = fmt::format("limits.{}", name);
    if (!hard->contains(requests) && (name == "cpu" || name == "memory")) requests = name;
    auto request = api::quantity::parse(api::string_at(*hard, {requests})),
         limit = api::quantity::parse(api::string_at(*hard, {limits}));
    if (request && limit && *request > *limit)
      out.push_back(fmt::format("ResourceQuota {} ({}) should be less than {} ({})", requests, request->text(), limits,
                                limit->text()));
  }
}

std::string usage(const json::object& body, bool limits) {
  std::vector<std::string> out;
  for (auto& member : corev1::resource_quota_field(body).status().hard().document()) {
    std::string_view resource = member.key();
    if (resource.starts_with("limits.") != limits) continue;
    auto used = scalar_text(find(body, {"status", "used", resource}), "0");
    out.push_back(fmt::format("{}: {}/{}", resource, used, scalar_text(&member.value(), "0")));
  }
  std::ranges::sort(out);
  return fmt::format("{}", fmt::join(out, ", "));
}

constexpr column quota_columns[] = {
    name_column,
    {"Request", "string", "", 0, "Usage and quota of resource requests.",
     [](const row& r) { return json::value(usage(r.body, false)); }},
    {"Limit", "string", "", 0, "Usage and quota of resource limits.",
     [](const row& r) { return json::value(usage(r.body, true)); }},
    age_column,
};

} // namespace

kind resource_quota_kind() {
  return {.defaults = set_resource_quota,
          .valid = {.always = check_resource_quota,
                    .update = check_resource_quota_update,
                    .status = check_resource_quota_status},
          .warn = warn_resource_quota,
          .columns = table_columns<quota_columns>};
}

} // namespace troupe::policies::kinds
