#include "actors/cluster/assembly/config.hpp"
#include "actors/capacity/monitor.hpp"
#include "actors/cloud_controller/component.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/cluster/settings/discovery.hpp"
#include "actors/controller_manager/component.hpp"
#include "actors/dns/component.hpp"
#include "actors/framework/settings/stored.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/metrics/component.hpp"
#include "actors/proxy/component.hpp"
#include "actors/scheduler/component.hpp"
#include "actors/store/component.hpp"
#include "policies/apiserver/admission/node_restriction.hpp"
#include "policies/cluster/interface/s3_settings.hpp"
#include "policies/proxy/network/cluster_cidrs.hpp"
#include "policies/text/error.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

error_or<> normalize_domain(std::string& domain) {
  domain = text::lower(domain);
  if (domain.ends_with('.')) domain.pop_back();
  if (policies::validation::is_dns_subdomain(domain).empty()) return {};
  return failure(fmt::format("\"{}\" is not a DNS name such as cluster.local", domain));
}

/// Replaces the value with the result of `parse`, so that equal values have equal text.
settings::normalizer normalized_by(error_or<std::string> (*parse)(std::string_view)) {
  return [parse](std::string& value) {
    const auto parsed = parse(value);
    if (parsed) value = *parsed;
    return settings::without_value(parsed);
  };
}

error_or<std::string> parse_node_ips(std::string_view list) {
  std::string out;
  if (list.empty()) return out;
  for (const auto item : text::split(list, ',')) {
    const auto address = policies::services::parse_address(text::trim(item));
    if (!address || address->unspecified() || address->multicast() || (address->v6 && address->link_local()))
      return failure(fmt::format("\"{}\" is not a node address such as 192.168.1.10 or 2001:db8::10", item));
    if (!policies::services::item_for(address->family(), out).empty())
      return failure(fmt::format("{}: give at most one IPv4 address and one IPv6 address", list));
    out += (out.empty() ? "" : ",") + address->to_string();
  }
  return out;
}

void declare_identity(settings::table& table) {
  auto& config = table.config();
  const auto to_lowercase = [](std::string& name) -> error_or<> {
    name = text::lower(name);
    return {};
  };
  const auto set_addresses = [&config](const std::string& list) -> error_or<> {
    config.node_ip = policies::services::primary_item(list);
    config.secondary_node_ip = list.substr(std::min(config.node_ip.size() + 1, list.size()));
    return {};
  };
  table.section(settings::help_group::general, settings::scope::host);
  table
      .add("node-name", "NAME", &config.node_name, "Name of the node, fixed at the first start (default: the hostname)")
      .normalize(to_lowercase)
      .persist(settings::persistence::fixed);
  table
      .add("node-ip", "IP", settings::parsed_field{set_addresses, [&config] { return config.node_ips(); }},
           "Address of the node, or IPV4,IPV6 in a dual-stack cluster (default: chosen from the routes)")
      .normalize(normalized_by(parse_node_ips));
  table.add("node-interface", "NAME", &table.edit<address_options>().interface,
            "Network interface whose addresses the node uses, unless --node-ip is set");

  auto& requested = table.edit<requested_network>();
  table.section(settings::help_group::network, settings::scope::cluster);
  table
      .add("cluster-cidr", "CIDR", &requested.cluster_cidr,
           "CIDR for pods, or one for each IP family, separated by a comma. Each node gets a /24 or a /64. You can add "
           "the second family later (default: 10.244.0.0/16, or another if the host uses it)")
      .normalize(normalized_by(policies::network::parse_cluster_cidr))
      .persist(settings::persistence::fixed);
  table
      .add("service-cidr", "CIDR", &requested.service_cidr,
           "CIDR for Services, or one for each IP family (default: 10.96.0.0/16, or another if the host uses it)")
      .normalize(normalized_by(policies::network::parse_service_cidr))
      .persist(settings::persistence::fixed);
  table.add("cluster-domain", "DOMAIN", &requested.domain, "DNS domain of the cluster (default: cluster.local)")
      .normalize(normalize_domain)
      .persist(settings::persistence::fixed);
  table
      .add("network", "MODE", &requested.network,
           "Transport for pod traffic between nodes: vxlan, wireguard, or auto for direct routes where possible "
           "and VXLAN elsewhere (default: auto)")
      .one_of({"auto", "vxlan", "wireguard"})
      .ignore_case()
      .persist(settings::persistence::fixed);
}

constexpr settings::file_format s3_credentials_format{settings::validate_with<policies::cluster::parse_s3_credentials>};

error_or<> validate_s3_url(const std::string& url) {
  if (url.empty()) return {};
  return settings::without_value(policies::cluster::parse_s3_url(url));
}

void declare_backups(settings::table& table) {
  auto& schedule = table.edit<backup::schedule_config>();
  auto& options = table.edit<backup_options>();
  table.constrain([&options] {
    const bool is_complete = options.s3_url.empty() == options.s3_credentials_file.empty();
    return settings::require(is_complete, "backup-s3-url and backup-s3-credentials-file must be set together");
  });
  const auto interval =
      settings::duration_field(schedule.interval, units::durations(units::second, 0, 3660 * units::day));
  table.section(settings::help_group::backups, settings::scope::cluster, {component::apiserver});
  table.add("backup-interval", "DURATION", interval, "Time between backups; 0 disables them");
  table
      .add("backup-retention", "COUNT", &schedule.retention,
           "Number of this host's backups to keep in the directory and in the bucket")
      .range(1, 500);
  table.add("backup-dir", "DIR", &options.directory, "Directory for backups (default: <data-dir>/scheduled-backups)")
      .normalize(settings::make_absolute);
  table.add("backup-s3-url", "URL", &options.s3_url, "S3 bucket to copy backups to, as https://HOST/BUCKET/FOLDER")
      .check(validate_s3_url);
  table.add("backup-s3-credentials-file", "FILE", &options.s3_credentials_file, "AWS credentials file for the bucket")
      .normalize(settings::make_absolute)
      .file(s3_credentials_format)
      .credential();
  table.add("backup-s3-region", "REGION", &options.s3_region, "Region of the bucket");
  table
      .add("backup-s3-ca-file", "FILE", &options.s3_ca_file, "CA bundle to verify the server (default: the system CAs)")
      .normalize(settings::make_absolute)
      .file(settings::ca_bundle_format);
}

} // namespace

// Within each group, the help lists the settings in this order.
void declare_settings(settings::table& table) {
  apiserver::declare_settings(table);
  declare_identity(table);
  auto& links = table.edit<link_options>();
  table.section(settings::help_group::ports, settings::scope::host);
  table.add("link-port", "PORT", &links.port, "Port for traffic between nodes; 0 picks a free port (default: 6440)")
      .persist(settings::persistence::saved);
  const auto silence = units::durations(units::millisecond, 1'500 * units::millisecond, units::minute);
  table.add("link-silence-ms", "DURATION", settings::unit_count_field(links.silence_ms, silence),
            "Timeout for a connection to an unresponsive node; increase it on lossy networks");
  declare_backups(table);
  kubelet::declare_settings(table, policies::admission::is_restricted_node_label);
  for (const auto declare :
       {runtime::declare_settings, proxy::declare_settings, store::declare_settings, controller::declare_settings,
        cloud::declare_settings, scheduler::declare_settings, metrics::declare_settings, dns::declare_settings})
    declare(table);
  capacity::declare_capacity_settings(table);
  declare_discovery_setting(table);
}

} // namespace troupe::actors::cluster
