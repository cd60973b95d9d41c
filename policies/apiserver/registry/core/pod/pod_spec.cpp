#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/resource_defaults.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

void check_searches(report& out, const list_field<string_field>& searches) {
  constexpr std::size_t count_max = 32, characters_max = 2048;
  if (searches.size() > count_max)
    out.invalid(searches, searches.raw(), fmt::format("must not have more than {} search paths", count_max));
  std::size_t characters = searches.empty() ? 0 : searches.size() - 1;
  for (const auto& search : searches)
    characters += search->size();
  if (characters > characters_max)
    out.invalid(
        searches, searches.raw(),
        fmt::format("must not have more than {} characters (including spaces) in the search list", characters_max));
  for (auto [search_at, search] : strings_in(searches, searches.if_array())) {
    if (search == ".") continue;
    if (search.ends_with('.')) search.remove_suffix(1);
    out.invalid(search_at, search, is_dns_search(search));
  }
}

void check_dns(report& out, const corev1::pod_spec_field& spec) {
  const auto config = spec.dns_config();
  const auto servers = config.nameservers();
  constexpr std::size_t servers_max = 3;
  if (spec.dns_policy() == "None") {
    if (!config) return out.required(config, "must provide `dnsConfig` when `dnsPolicy` is None");
    if (servers.empty())
      return out.required(servers, "must provide at least one DNS nameserver when `dnsPolicy` is None");
  }
  if (!config) return;
  if (servers.size() > servers_max)
    out.invalid_shown(servers, shown(servers.raw()),
                      fmt::format("must not have more than {} nameservers", servers_max));
  for (const auto& server : servers)
    out.invalid_if_new(server, *server, is_ip(*server));
  check_searches(out, config.searches());
  for (const auto& option : config.options())
    if (option.name().empty()) out.required(option, "must not be empty");
}

void check_gates(report& out, const corev1::pod_spec_field& spec) {
  for (const auto& gate : spec.readiness_gates())
    check_format(out, gate.condition_type(), is_qualified_name);
  std::set<std::string_view> seen;
  for (const auto& gate : spec.scheduling_gates()) {
    auto name = *gate.name();
    out.invalid(gate, name, is_qualified_name(name));
    if (!seen.insert(name).second) out.duplicate(gate, name);
  }
}

void check_host_aliases(report& out, const corev1::pod_spec_field& spec) {
  for (const auto& alias : spec.host_aliases()) {
    out.invalid_if_new(alias.ip(), *alias.ip(), is_ip(*alias.ip()));
    for (const auto& name : alias.hostnames())
      check_format(out, name, is_dns_subdomain);
  }
}

void check_names(report& out, const corev1::pod_spec_field& spec) {
  for (const auto& member :
       {spec.service_account_name(), spec.node_name(), spec.priority_class_name(), spec.runtime_class_name()})
    check_name_unless_empty(out, member, is_dns_subdomain);
  for (const auto& member : {spec.hostname(), spec.subdomain()})
    check_name_unless_empty(out, member, is_dns_label);
}

void check_hostname_override(report& out, const corev1::pod_spec_field& spec) {
  constexpr std::size_t bytes_max = 64;
  const auto name = spec.hostname_override();
  if (!name.is_set()) return;
  if (*spec.set_hostname_as_fqdn()) out.forbidden(name, "may not be specified when setHostnameAsFQDN is true");
  if (*spec.host_network()) out.forbidden(name, "may not be specified when hostNetwork is true");
  if (name->size() > bytes_max) out.too_long(name, bytes_max);
  check_format(out, name, is_dns_subdomain);
}

/// A container on the host's network listens on the host's ports, so the two numbers are one.
void check_host_network(report& out, const corev1::pod_spec_field& spec, bool is_template) {
  if (!*spec.host_network()) return;
  for (const auto& list : {spec.containers(), spec.init_containers()})
    for (const auto& container : list)
      for (const auto& port : container.ports()) {
        const auto host = port.host_port();
        if (*host != *port.container_port_() && (*host != 0 || !is_template))
          out.invalid(host, "must match `containerPort` when `hostNetwork` is true");
      }
}

void check_system(report& out, const corev1::pod_spec_field& spec) {
  const auto os = spec.os();
  if (!os) return;
  const auto name = os.name();
  if (name.empty()) return out.required(name);
  if (name != "linux" && name != "windows") return out.not_supported(os, *name, {"linux", "windows"});
  const auto context = spec.security_context();
  if (const auto options = context.windows_options(); name == "linux" && options.raw())
    out.forbidden(options, "windows options cannot be set for a linux pod");
  if (const auto options = context.se_linux_options(); name == "windows" && options.raw())
    out.forbidden(options, "linux options cannot be set for a windows pod");
}

void check_references(report& out, const corev1::pod_spec_field& spec) {
  for (const auto& secret : spec.image_pull_secrets())
    if (secret.document().size() > (secret.name().raw() ? 1u : 0u))
      out.invalid_shown(secret, json::serialize(secret.document()), "only name may be set");
  std::set<std::string_view> seen;
  for (const auto& claim : spec.resource_claims()) {
    const auto name = claim.name();
    if (name.empty())
      out.required(name);
    else if (!seen.insert(*name).second)
      out.duplicate(name);
    else
      check_format(out, name, is_dns_label);
    bool by_claim = claim.resource_claim_name().is_set(), by_template = claim.resource_claim_template_name().is_set();
    if (by_claim && by_template)
      out.invalid_shown(claim, json::serialize(claim.document()),
                        "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified");
    if (!by_claim && !by_template)
      out.invalid_shown(claim, json::serialize(claim.document()),
                        "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`");
    for (const auto& member : {claim.resource_claim_name(), claim.resource_claim_template_name()})
      check_name_if_present(out, member, is_dns_subdomain);
  }
}

} // namespace

void check_pod_spec(report& out, const corev1::pod_spec_field& spec, const json::object* pod) {
  if (!spec.termination_grace_period_seconds().is_set()) out.required(spec.termination_grace_period_seconds());
  pod_view view{spec, check_volumes(out, spec.volumes(), pod), *spec.termination_grace_period_seconds()};
  check_containers(out, view);
  check_init_containers(out, view);
  check_ephemeral_container_list(out, view);
  check_pod_resources(out, spec);
  check_host_network(out, spec, !pod);
  check_one_of(out, spec.restart_policy(), {"Always", "OnFailure", "Never"});
  check_one_of(out, spec.dns_policy(), {"ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"});
  check_pod_security(out, spec);
  check_references(out, spec);
  check_dns(out, spec);
  check_gates(out, spec);
  check_hostname_override(out, spec);
  check_names(out, spec);
  check_placement(out, spec);
  constexpr std::int64_t seconds_max = 2147483647;
  if (const auto seconds = spec.active_deadline_seconds(); seconds.is_set())
    out.invalid(seconds, is_in_range(*seconds, 1, seconds_max));
  check_host_aliases(out, spec);
  check_optional_one_of(out, spec.preemption_policy(), {"PreemptLowerPriority", "Never"});
  if (const auto overhead = spec.overhead()) check_resource_list(out, overhead, overhead.document());
  check_system(out, spec);
  check_variable_files(out, spec);
}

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
