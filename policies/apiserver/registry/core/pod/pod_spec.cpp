#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

void check_searches(report& out, const field_path& at, const json::value* value) {
  constexpr std::size_t count_max = 32, characters_max = 2048;
  auto* searches = value ? value->if_array() : nullptr;
  if (!searches) return;
  if (searches->size() > count_max)
    out.invalid_shown(at, shown(value), fmt::format("must not have more than {} search paths", count_max));
  std::size_t characters = searches->empty() ? 0 : searches->size() - 1;
  for (const auto search : strings_in(searches))
    characters += search.size();
  if (characters > characters_max)
    out.invalid_shown(
        at, shown(value),
        fmt::format("must not have more than {} characters (including spaces) in the search list", characters_max));
  for (auto [search_at, search] : strings_in(at, searches)) {
    if (search == ".") continue;
    if (search.ends_with('.')) search.remove_suffix(1);
    out.invalid(search_at, search, is_dns_search(search));
  }
}

void check_dns(report& out, const field_path& at, const json::object& spec) {
  auto* config = api::object_at(spec, {"dnsConfig"});
  auto* servers = config ? api::array_at(*config, {"nameservers"}) : nullptr;
  constexpr std::size_t servers_max = 3;
  auto servers_at = at / "nameservers";
  if (api::string_at(spec, {"dnsPolicy"}) == "None") {
    if (!config) return out.required(at, "must provide `dnsConfig` when `dnsPolicy` is None");
    if (!servers || servers->empty())
      return out.required(servers_at, "must provide at least one DNS nameserver when `dnsPolicy` is None");
  }
  if (!config) return;
  if (servers && servers->size() > servers_max)
    out.invalid_shown(servers_at, shown(config->if_contains("nameservers")),
                      fmt::format("must not have more than {} nameservers", servers_max));
  for (const auto& [server_at, server] : strings_in(servers_at, servers))
    out.invalid_if_new(server_at, server, is_ip(server));
  check_searches(out, at / "searches", config->if_contains("searches"));
  for (const auto& [option_at, option] : objects_in(at, *config, "options"))
    if (api::string_at(option, {"name"}).empty()) out.required(option_at, "must not be empty");
}

void check_gates(report& out, const field_path& at, const json::object& spec) {
  for (const auto& [entry, gate] : objects_in(at, spec, "readinessGates")) {
    auto type = api::string_at(gate, {"conditionType"});
    out.invalid(entry / "conditionType", type, is_qualified_name(type));
  }
  std::set<std::string_view> seen;
  for (const auto& [gate_at, gate] : objects_in(at, spec, "schedulingGates")) {
    auto name = api::string_at(gate, {"name"});
    out.invalid(gate_at, name, is_qualified_name(name));
    if (!seen.insert(name).second) out.duplicate(gate_at, name);
  }
}

void check_host_aliases(report& out, const field_path& list, const json::object& spec) {
  for (const auto& [at, alias] : objects_in(list, api::array_at(spec, {"hostAliases"}))) {
    auto ip = api::string_at(alias, {"ip"});
    out.invalid_if_new(at / "ip", ip, is_ip(ip));
    for (const auto& [name_at, name] : strings_in(at, alias, "hostnames"))
      out.invalid(name_at, name, is_dns_subdomain(name));
  }
}

void check_names(report& out, const field_path& at, const json::object& spec) {
  for (auto member : {"serviceAccountName", "nodeName", "priorityClassName", "runtimeClassName"})
    check_name_unless_empty(out, at, spec, member, is_dns_subdomain);
  for (auto member : {"hostname", "subdomain"})
    check_name_unless_empty(out, at, spec, member, is_dns_label);
}

void check_hostname_override(report& out, const field_path& pod, const json::object& spec) {
  if (absent(spec, "hostnameOverride")) return;
  constexpr std::size_t bytes_max = 64;
  auto at = pod / "hostnameOverride";
  auto name = api::string_at(spec, {"hostnameOverride"});
  if (api::bool_at(spec, {"setHostnameAsFQDN"}))
    out.forbidden(at, "may not be specified when setHostnameAsFQDN is true");
  if (api::bool_at(spec, {"hostNetwork"})) out.forbidden(at, "may not be specified when hostNetwork is true");
  if (name.size() > bytes_max) out.too_long(at, bytes_max);
  out.invalid(at, name, is_dns_subdomain(name));
}

/// A container on the host's network listens on the host's ports, so the two numbers are one.
void check_host_network(report& out, const field_path& at, const json::object& spec, bool is_template) {
  if (!api::bool_at(spec, {"hostNetwork"})) return;
  for (auto list : {"containers", "initContainers"})
    for (const auto& [entry, container] : objects_in(at, spec, list))
      for (const auto& [port_at, port] : objects_in(entry, container, "ports")) {
        auto host = api::int_at(port, {"hostPort"});
        if (host != api::int_at(port, {"containerPort"}) && (host != 0 || !is_template))
          out.invalid(port_at / "hostPort", host, "must match `containerPort` when `hostNetwork` is true");
      }
}

void check_system(report& out, const field_path& at, const json::object& spec) {
  auto* os = api::object_at(spec, {"os"});
  if (!os) return;
  auto name = api::string_at(*os, {"name"});
  if (name.empty()) return out.required(at / "os.name");
  if (name != "linux" && name != "windows") return out.not_supported(at / "os", name, {"linux", "windows"});
  std::string_view foreign = name == "linux" ? "windowsOptions" : "seLinuxOptions";
  auto why = fmt::format("{} options cannot be set for a {} pod", name == "linux" ? "windows" : "linux", name);
  if (api::find(spec, {"securityContext", foreign})) {
    auto context = at / "securityContext";
    out.forbidden(context / foreign, why);
  }
}

void check_references(report& out, const field_path& at, const json::object& spec) {
  for (const auto& [secret_at, secret] : objects_in(at, spec, "imagePullSecrets"))
    if (secret.size() > (secret.contains("name") ? 1u : 0u))
      out.invalid_shown(secret_at, json::serialize(secret), "only name may be set");
  std::set<std::string_view> seen;
  for (const auto& [entry, claim] : objects_in(at, spec, "resourceClaims")) {
    auto name = api::string_at(claim, {"name"});
    if (name.empty())
      out.required(entry / "name");
    else if (!seen.insert(name).second)
      out.duplicate(entry / "name", name);
    else
      out.invalid(entry / "name", name, is_dns_label(name));
    bool by_claim = !absent(claim, "resourceClaimName"), by_template = !absent(claim, "resourceClaimTemplateName");
    if (by_claim && by_template)
      out.invalid_shown(entry, json::serialize(claim),
                        "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified");
    if (!by_claim && !by_template)
      out.invalid_shown(entry, json::serialize(claim),
                        "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`");
    for (auto member : {"resourceClaimName", "resourceClaimTemplateName"})
      check_name_if_present(out, entry, claim, member, is_dns_subdomain);
  }
}

} // namespace

void check_pod_spec(report& out, const field_path& at, const json::object& spec, const json::object* pod) {
  if (absent(spec, "terminationGracePeriodSeconds")) out.required(at / "terminationGracePeriodSeconds");
  pod_view view{spec, check_volumes(out, at / "volumes", api::array_at(spec, {"volumes"}), pod),
                api::int_at(spec, {"terminationGracePeriodSeconds"})};
  check_containers(out, at / "containers", view);
  check_init_containers(out, at / "initContainers", view);
  check_ephemeral_container_list(out, at / "ephemeralContainers", view);
  check_pod_resources(out, at, spec);
  check_host_network(out, at, spec, !pod);
  check_one_of(out, at / "restartPolicy", api::string_at(spec, {"restartPolicy"}), {"Always", "OnFailure", "Never"});
  check_one_of(out, at / "dnsPolicy", api::string_at(spec, {"dnsPolicy"}),
               {"ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"});
  check_pod_security(out, at, spec);
  check_references(out, at, spec);
  check_dns(out, at / "dnsConfig", spec);
  check_gates(out, at, spec);
  check_hostname_override(out, at, spec);
  check_names(out, at, spec);
  check_placement(out, at, spec);
  constexpr std::int64_t seconds_max = 2147483647;
  if (!absent(spec, "activeDeadlineSeconds")) {
    auto seconds = api::int_at(spec, {"activeDeadlineSeconds"});
    out.invalid(at / "activeDeadlineSeconds", seconds, is_in_range(seconds, 1, seconds_max));
  }
  check_host_aliases(out, at / "hostAliases", spec);
  check_optional_one_of(out, at, spec, "preemptionPolicy", {"PreemptLowerPriority", "Never"});
  if (auto* overhead = api::object_at(spec, {"overhead"})) check_resource_list(out, at / "overhead", *overhead);
  check_system(out, at, spec);
  check_variable_files(out, at, spec);
}

} // namespace troupe::policies::validation
