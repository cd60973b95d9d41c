#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/dual_stack.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

/// The new CIDRs come from this node's flags, so they must also fit its host.
error_or<> check_second_family(const policies::joining::cluster_settings& wanted, node_host& host) {
  namespace services = policies::services;
  const auto family = services::families_in(wanted.cluster_cidr).back();
  return policies::network::choose_cidrs(services::item_for(family, wanted.cluster_cidr),
                                         services::item_for(family, wanted.service_cidr), host.networks())
      .map([](const auto&) {});
}

void warn_of_missing_family(const cluster_config& config, node_host& host) {
  const bool ipv6 = config.node_ip == "::1";
  if (!ipv6 && config.node_ip != no_address) return;
  const auto other = addresses_on(host, {.families = {ipv6 ? text::ip_family::ipv4 : text::ip_family::ipv6}}).primary;
  if (other != no_address && other != "::1")
    spdlog::warn(
        "troupe: other hosts cannot reach this node: the cluster uses {}, but the host has only the address {}",
        ipv6 ? "IPv6" : "IPv4", other);
}

} // namespace

policies::cluster::address_request address_request_of(const cluster_config& config, const cluster_config& flags,
                                                      const node_list& records) {
  constexpr std::size_t peers_max = 16; // Each one needs a route lookup.
  policies::cluster::address_request out{.families = policies::services::families_in(config.cluster_cidr),
                                         .given = flags.node_ips(),
                                         .interface = flags.options.get<address_options>().interface,
                                         .subnet = config.node_subnet};
  for (const bool control_plane : {true, false})
    for (const auto& each : records) {
      if (each.removed || each.control_plane != control_plane) continue;
      if (each.id == config.node_id) out.recorded = each.address;
      if (each.id == config.node_id || out.peers.size() == peers_max) continue;
      if (const auto address = text::parse_strict_ip(each.address)) out.peers.push_back(*address);
    }
  return out;
}

policies::cluster::address_choice addresses_on(node_host& host, policies::cluster::address_request request) {
  policies::cluster::host_network found;
  try {
    found = host.network(request.peers);
  } catch (const command_error& error) {
    fmt::print(stderr,
               "troupe: warning: cannot read the host's network configuration: {}; the node's address may be "
               "wrong\n",
               error.what());
    if (request.given.empty()) request.given = request.recorded;
  }
  return choose_addresses(found, request);
}

std::string address_for_joining(const cluster_config& flags, const std::vector<policies::joining::address>& servers,
                                node_host& host) {
  auto request = address_request_of(flags, flags, {});
  // The token has addresses of the primary family, unless they are host names.
  request.families = {text::family_of(servers.empty() ? "" : servers.front().host)};
  if (!request.given.empty() && policies::services::item_for(request.families[0], request.given).empty())
    return flags.node_ip;
  for (const auto& server : servers)
    if (const auto address = text::parse_strict_ip(server.host)) request.peers.push_back(*address);
  return addresses_on(host, std::move(request)).primary;
}

std::vector<std::string> address_warnings(const cluster_config& config, const cluster_config& flags,
                                          node_host& host) try {
  auto request = address_request_of(config, flags, {});
  if (request.given.empty() && request.interface.empty()) return {};
  request.current = config.node_ips();
  const auto problem = address_problem(host.network({}), request);
  if (problem.empty()) return {};
  return {problem + ", so pods and other nodes may not reach this node"};
} catch (const command_error& error) {
  return {fmt::format("cannot verify the node's address: {}", error.what())};
}

error_or<> choose_node_addresses(cluster_config& config, const cluster_config& flags, node_host& host) {
  namespace services = policies::services;
  if (config.uses_ipv6() && !host.has_ipv6())
    return failure("the cluster uses IPv6, but this host has it disabled; set the sysctls "
                   "net.ipv6.conf.all.disable_ipv6 and net.ipv6.conf.default.disable_ipv6 to 0");
  const auto families = services::families_in(config.cluster_cidr);
  const auto given = flags.node_ips();
  // In a list, the address for a family that the cluster does not have yet is ignored.
  if (const auto only = services::families_in(given); only.size() == 1 && std::ranges::count(families, only[0]) == 0)
    return failure(fmt::format("--node-ip {} is an {} address, but the cluster's CIDR is {}", given,
                               text::name_of(only[0]), config.cluster_cidr));
  auto choice = addresses_on(host, address_request_of(config, flags, saved_roster(config.data_dir, host.disk())));
  config.node_ip = std::move(choice.primary);
  config.secondary_node_ip = std::move(choice.secondary);
  config.node_subnet = std::move(choice.subnet);
  for (auto* listener : {&config.options.edit<apiserver::listener_options>().address, &config.link_address})
    if (config.uses_ipv6() && *listener == "0.0.0.0") *listener = "::";
  return {};
}

error_or<> adopt_network(cluster_config& config, const policies::joining::cluster_settings& cluster,
                         const cluster_config& flags, node_host& host) {
  namespace joining = policies::joining;
  const auto requested = requested_settings(flags);
  const bool follows = joining::adds_family(settings_of(config), cluster);
  if (follows || joining::adds_family(settings_of(config), requested)) {
    if (!follows && !config.components().has(policies::cluster::component::apiserver))
      return failure("the cluster is not dual-stack yet; first restart all control-plane nodes "
                     "with these --cluster-cidr and --service-cidr flags");
    const auto next = joining::with_second_family(settings_of(config), follows ? cluster : requested);
    if (!next) return tl::unexpected(next.error());
    if (auto fits = follows ? error_or<>() : check_second_family(*next, host); !fits) return fits;
    config.cluster_cidr = next->cluster_cidr;
    config.service_cidr = next->service_cidr;
  }
  if (auto valid = joining::validate_network_flags(requested, settings_of(config)); !valid)
    return failure(valid.error());
  return choose_node_addresses(config, flags, host).map([&] { warn_of_missing_family(config, host); });
}

std::string local_address(const std::string& listen_address) {
  return listen_address.empty() || listen_address == "0.0.0.0" || listen_address == "::" ? "127.0.0.1" : listen_address;
}

} // namespace troupe::actors::cluster
