#include "policies/apiserver/registry/core/service/service.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

void check_families(report& out, const corev1::service_spec_field& spec) {
  std::set<std::string_view> seen;
  for (const auto& family : spec.ip_families()) {
    check_supported(out, family, {"IPv4", "IPv6"});
    if (!seen.insert(*family).second) out.duplicate(family);
  }
  check_optional_one_of(out, spec.ip_family_policy(), {"PreferDualStack", "RequireDualStack", "SingleStack"});
}

/// The list keeps its first entry; a second one may come, and go when the policy says so.
void check_list_change(report& out, const corev1::service_spec_field& spec, const list_field<string_field>& now,
                       const list_field<string_field>& before, std::string_view what) {
  const auto text = shown(now.raw());
  if (now.size() == before.size()) {
    for (std::size_t i = 0; i < now.size(); ++i)
      if (*now[i] != *before[i]) out.invalid_shown(now[what == "ipFamily" ? 0 : i], text, "may not change once set");
    return;
  }
  if (now.empty())
    out.invalid_shown(now[0], text, fmt::format("primary {} can not be unset", what));
  else if (!before.empty() && *now[0] != *before[0])
    out.invalid_shown(now[0], text, "may not change once set");
  if (now.size() == 1 && before.size() > 1 && spec.ip_family_policy() != "SingleStack")
    out.invalid(spec.ip_family_policy(), spec.ip_family_policy().raw(),
                fmt::format("must be set to 'SingleStack' when releasing the secondary {}", what));
}

} // namespace

void check_ordinary_ip(report& out, const field_path& at, std::string_view text) {
  auto ip = parse_ip(text);
  if (!ip) return out.invalid(at, text, "must be a valid IP address");
  if (ip->unspecified()) out.invalid(at, text, fmt::format("may not be unspecified ({})", text));
  if (ip->loopback()) out.invalid(at, text, "may not be in the loopback range (127.0.0.0/8, ::1/128)");
  if (ip->link_local()) out.invalid(at, text, "may not be in the link-local range (169.254.0.0/16, fe80::/10)");
  if (ip->link_local_multicast())
    out.invalid(at, text, "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)");
}

void check_service_addresses(report& out, const corev1::service_spec_field& spec) {
  if (spec.type() == "ExternalName") return;
  const auto single = spec.cluster_ip();
  const auto list = spec.cluster_ips();
  auto text = shown(list.raw());
  if (single.empty()) {
    if (!list.empty()) out.invalid_shown(list, text, "must be empty when `clusterIP` is not specified");
  } else if (list.empty()) {
    out.required(list);
  } else if (*list[0] != *single) {
    out.invalid_shown(list, text, "first value must match `clusterIP`");
  }
  check_families(out, spec);
  bool wrong = false;
  std::size_t v4 = 0, v6 = 0;
  const auto families = spec.ip_families();
  for (const auto& address : list) {
    if (address.index() == 0 && address == "None") {
      if (list.size() > 1) out.invalid_shown(list, text, "'None' must be the first and only value");
      wrong |= list.size() > 1;
      continue;
    }
    auto reasons = is_ip(*address);
    wrong |= !reasons.empty() && !out.was_there(*address);
    out.invalid_if_new(address, *address, reasons);
    if (auto ip = parse_ip(*address)) ++(ip->v6 ? v6 : v4);
  }
  if (list.size() > 2) out.invalid_shown(list, text, "may only hold up to 2 values");
  if (wrong) return;
  if (v4 > 1 || v6 > 1) out.invalid_shown(list, text, "may specify no more than one IP for each IP family");
  if (single == "None") return;
  for (std::size_t i = 0; i < std::min(list.size(), families.size()); ++i) {
    auto ip = parse_ip(*list[i]);
    auto family = *families[i];
    if (ip && ip->v6 != (family == "IPv6"))
      out.invalid(list[i], fmt::format("expected an {} value as indicated by `ipFamilies[{}]`", family, i));
  }
}

api::field_errors validate_service_addresses(const json::object& service, const json::object* old) {
  api::field_errors errors;
  report out(errors, old);
  check_service_addresses(out, corev1::service_field(service).spec());
  return errors;
}

void check_address_changes(report& out, const corev1::service_spec_field& spec, const corev1::service_spec_field& old) {
  if (spec.type() == "ExternalName" || old.type() == "ExternalName") return;
  bool headless = spec.cluster_ip() == "None", was_headless = old.cluster_ip() == "None";
  if (!headless || !was_headless) check_list_change(out, spec, spec.cluster_ips(), old.cluster_ips(), "clusterIP");
  if (!headless && !was_headless) check_list_change(out, spec, spec.ip_families(), old.ip_families(), "ipFamily");
}

} // namespace troupe::policies::validation
