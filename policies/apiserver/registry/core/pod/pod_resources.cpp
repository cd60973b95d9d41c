#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/pod/resource_defaults.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

void check_pod_amounts(report& out, const field_path& at, const json::object& resources) {
  for (auto list : {"limits", "requests"}) {
    auto list_at = at / list;
    for (auto& member : api::object_or_empty(resources, {list})) {
      auto entry = list_at.key(member.key());
      auto before = out.size();
      check_resource_name(out, entry, member.key());
      if (out.size() == before && !defaulting::fits_pod_level(member.key()))
        out.not_supported(entry, member.key(), {"cpu", "hugepages-", "memory"});
      check_resource_amount(out, entry, member.key(), member.value());
    }
  }
}

/// What the containers take together must fit.
void check_container_sum(report& out, const field_path& at, const json::object& spec, std::string_view list) {
  auto pod = defaulting::read_amounts(api::object_at(spec, {"resources", list}));
  auto list_at = at / list;
  for (auto& [name, amount] : defaulting::container_amounts(spec, list)) {
    auto whole = pod.find(name);
    if (whole == pod.end() || !(whole->second < amount) || (list == "limits" && !is_hugepages(name))) continue;
    out.invalid(list_at.key(name), whole->second.text(),
                fmt::format("must be greater than or equal to aggregate container {} of {}", list, amount.text()));
  }
}

void check_single_limits(report& out, const field_path& resources_at, const json::object& spec) {
  auto pod = defaulting::read_amounts(corev1::pod_spec_field(spec).resources().limits().if_object());
  auto complain = [&](const field_path& at, const api::quantity& amount, const api::quantity& whole) {
    out.invalid(at / "limits", amount.text(),
                fmt::format("must be less than or equal to pod limits of {}", whole.text()));
  };
  for (const auto& [at, container] : objects_in(resources_at, spec, "containers"))
    for (auto& [name, amount] :
         defaulting::read_amounts(corev1::container_field(container).resources().limits().if_object()))
      if (auto whole = pod.find(name); whole != pod.end() && whole->second < amount)
        complain(at.key(name), amount, whole->second);
}

void check_pod_requests(report& out, const corev1::resource_requirements_field& resources) {
  auto limits = defaulting::read_amounts(resources.limits().if_object());
  for (auto& [name, amount] : defaulting::read_amounts(resources.requests().if_object())) {
    auto limit = limits.find(name);
    if (limit == limits.end()) {
      if (!allows_overcommit(name))
        out.required(resources.limits(), "Limit must be set for non overcommitable resources");
    } else if (amount != limit->second && !allows_overcommit(name)) {
      out.invalid(resources.requests(), amount.text(),
                  fmt::format("must be equal to {} limit of {}", name, limit->second.text()));
    } else if (limit->second < amount) {
      out.invalid(resources.requests(), amount.text(),
                  fmt::format("must be less than or equal to {} limit of {}", name, limit->second.text()));
    }
  }
}

} // namespace

void check_pod_resources(report& out, const corev1::pod_spec_field& spec) {
  const auto resources = spec.resources();
  if (!resources) return;
  if (spec.os().name() == "windows") return out.forbidden(resources, "may not be set for a windows pod");
  if (resources.claims().is_set())
    out.forbidden(resources.claims(), "claims may not be set for Resources at pod-level");
  check_pod_amounts(out, resources, resources.document());
  check_pod_requests(out, resources);
  check_container_sum(out, resources, spec.document(), "requests");
  check_container_sum(out, resources, spec.document(), "limits");
  check_single_limits(out, resources, spec.document());
}

} // namespace troupe::policies::validation
