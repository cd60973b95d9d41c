#include "tools/troupe/network_flags.hpp"
#include "policies/proxy/network/cluster_cidrs.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::tools {

namespace {

std::string normalize_domain(std::string& text) {
  text = CLI::detail::to_lower(text);
  if (text.ends_with('.')) text.pop_back();
  if (policies::validation::is_dns_subdomain(text).empty()) return {};
  return fmt::format("\"{}\" is not a DNS name such as cluster.local", text);
}

using flag_parser = tl::expected<std::string, std::string> (*)(std::string_view);

/// Replaces the value with the result of `parse`, so that equal values have equal text.
CLI::Validator normalized_by(flag_parser parse) {
  const auto normalize = [parse](std::string& value) {
    const auto parsed = parse(value);
    if (parsed) value = *parsed;
    return parsed ? std::string() : parsed.error();
  };
  return {normalize, ""};
}

tl::expected<std::string, std::string> parse_node_ips(std::string_view list) {
  std::string out;
  if (list.empty()) return out;
  for (const auto item : text::split(list, ',')) {
    const auto address = policies::services::parse_address(text::trim(item));
    if (!address || address->unspecified() || address->multicast() || (address->v6 && address->link_local()))
      return tl::unexpected(fmt::format("\"{}\" is not a node address such as 192.168.1.10 or 2001:db8::10", item));
    if (!policies::services::item_for(address->family(), out).empty())
      return tl::unexpected(fmt::format("{}: give at most one IPv4 address and one IPv6 address", list));
    out += (out.empty() ? "" : ",") + address->to_string();
  }
  return out;
}

} // namespace

std::string unicast_address_error(const std::string& value) {
  const auto address = policies::services::parse_address(value).value_or(text::ip_address());
  const bool is_special = address.v6 ? address.link_local() || address.multicast() : address.bytes[0] >= 224;
  if (value.empty() || (address.bytes[0] != 0 && !address.loopback() && !is_special)) return {};
  return value + " is not an IP address such as 192.168.1.10 or 2001:db8::10";
}

std::string normalize_unicast_address(std::string& value) {
  auto error = unicast_address_error(value);
  if (error.empty()) value = policies::validation::canonical_ip(value);
  return error;
}

void declare_node_ip(const flag_group& group, actors::cluster::cluster_config& config) {
  const auto store = [&config](const std::string& list) {
    config.node_ip = policies::services::primary_item(list);
    config.secondary_node_ip = list.substr(std::min(config.node_ip.size() + 1, list.size()));
  };
  group
      .add_function<std::string>("--node-ip", "IP", store,
                                 "Address of the node, or IPV4,IPV6 in a dual-stack cluster (default: the addresses of "
                                 "the first interface)")
      ->transform(normalized_by(parse_node_ips));
}

void declare_network_flags(CLI::App& app, actors::cluster::requested_network& requested) {
  const flag_group group(app, "Cluster network (fixed when the cluster is created)");
  group
      .add("--cluster-cidr", "CIDR", requested.cluster_cidr,
           "CIDR for pods, or one for each IP family, separated by a comma. Each node gets a /24 or a /64. You can add "
           "the second family later (default: 10.244.0.0/16, or another if the host uses it)")
      ->transform(normalized_by(policies::network::parse_cluster_cidr));
  group
      .add("--service-cidr", "CIDR", requested.service_cidr,
           "CIDR for Services, or one for each IP family (default: 10.96.0.0/16, or another if the host uses it)")
      ->transform(normalized_by(policies::network::parse_service_cidr));
  group.add("--cluster-domain", "DOMAIN", requested.domain, "DNS domain of the cluster (default: cluster.local)")
      ->transform(CLI::Validator(normalize_domain, ""));
  group
      .add("--network", "MODE", requested.network,
           "Transport for pod traffic between nodes: auto for direct routes or VXLAN, or wireguard (default: auto)")
      ->transform(CLI::IsMember({"auto", "wireguard"}, CLI::ignore_case));
}

} // namespace troupe::tools
