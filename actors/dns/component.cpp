#include "actors/dns/component.hpp"
#include "actors/dns/dns.hpp"
#include "actors/framework/settings/table.hpp"
#include "policies/dns/machine_names.hpp"

namespace troupe::actors::dns {

void declare_settings(settings::table&) {}

child_list make_children(const process_config& host, const environment_ptr& env,
                         const directory::directory_actor& directory, std::function<std::string()> resolv_conf,
                         std::function<saved_identity(const node_list&)> placed, std::string_view hosts_file) {
  using policies::cluster::component;
  const auto placement_in = [](const saved_identity& now) {
    return dns_placement{now.runs(component::dns), now.runs(component::proxy)};
  };
  auto config = host.options.get<dns_config>();
  config.domain = host.domain;
  config.address = host.dns_address;
  config.resolv_conf = std::move(resolv_conf);
  config.machine_names = policies::services::machine_names_in(hosts_file);
  config.run_dir = host.run_dir;
  config.node_ip = host.node_ip;
  config.external_network = host.disables(component::network);
  config.client_cidrs = {host.cluster_cidr, host.service_cidr};
  config.host = {host.node_name, host.worker};
  config.placement = placement_in(host);
  config.placement_of = [placement_in, placed = std::move(placed)](const node_list& nodes) {
    return placement_in(placed(nodes));
  };
  return {{.name = "dns", .make = [=](auto* parent) { return spawn_dns(*parent, env, directory, config); }}};
}

} // namespace troupe::actors::dns
