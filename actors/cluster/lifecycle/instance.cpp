#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/proxy/component.hpp"
#include "net/certificates/random.hpp"
#include "policies/api/json.hpp"
#include "policies/cluster/file_repair.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/text/strings.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <vector>

namespace troupe::actors::cluster {

namespace {

namespace fs = std::filesystem;
namespace json = api::json;
namespace network = policies::network;

/// Each node on this machine registers its CIDRs here.
const fs::path instance_registry = "/run/troupe";
/// Version 3 is written only for a placement that older releases would mistake for roles. Version 4 is written
/// only for WireGuard, because older releases would send the pod traffic unencrypted. Version 5 is for IPv6, and
/// version 6 for --network vxlan.
constexpr int roles_version = 2, placement_version = 3, wireguard_version = 4, ipv6_version = 5, newest_version = 6;

int format_version_of(const cluster_config& c) {
  if (c.network == "vxlan") return newest_version;
  if (c.uses_ipv6()) return ipv6_version;
  if (c.uses_wireguard()) return wireguard_version;
  return policies::joining::is_role_placement(c.components()) ? roles_version : placement_version;
}

std::string instance_of(const std::string& data_dir) {
  std::uint64_t h = 14695981039346656037u; // FNV-1a
  for (unsigned char c : data_dir)
    h = (h ^ c) * 1099511628211u;
  return fmt::format("{:08x}", static_cast<std::uint32_t>(h ^ (h >> 32)));
}

/// Returns the end of a message such as "open FILE: Permission denied", from the colon.
std::string cause_in(const std::string& message) {
  const auto colon = message.rfind(": ");
  return colon == std::string::npos ? ": " + message : message.substr(colon);
}

error_or<json::object> read_json(const fs::path& file, node_disk& disk) {
  const auto content = disk.load(file);
  if (!content)
    return failure(fmt::format("cannot read {}{}", file.string(), cause_in(content.error().message())));
  boost::system::error_code error;
  auto value = json::parse(*content, error);
  if (error || !value.is_object()) return failure(fmt::format("{} is damaged", file.string()));
  return std::move(value.get_object());
}

/// The CIDRs of the other clusters on this machine.
std::vector<network::used_network> cidrs_of_other_clusters(const std::string& own_instance, node_disk& disk) {
  std::vector<network::used_network> out;
  for (const auto& name : disk.list(instance_registry).value_or(std::vector<std::string>())) {
    if (fs::path(name).stem() == own_instance) continue;
    auto document = read_json(instance_registry / name, disk);
    if (!document) continue;
    const std::string data_dir(api::string_at(*document, {"dataDir"}));
    if (!disk.exists(data_dir)) continue; // The entry is stale.
    for (const char* key : {"clusterCIDR", "serviceCIDR"})
      for (const auto& cidr : network::parse_subnets(api::string_at(*document, {key})))
        out.push_back({cidr, fmt::format("{}, which the cluster in {} uses", network::to_text(cidr), data_dir)});
  }
  return out;
}

void apply_cidrs(cluster_config& c, const std::vector<network::cluster_cidrs>& families) {
  c.cluster_cidr = c.service_cidr = "";
  for (const auto& cidrs : families) {
    c.cluster_cidr += (c.cluster_cidr.empty() ? "" : ",") + network::to_text(cidrs.pods);
    c.service_cidr += (c.service_cidr.empty() ? "" : ",") + network::to_text(cidrs.services);
  }
  c.pod_cidr = network::to_text(network::node_cidr(families.front().pods, 0));
  c.dns_address = families.front().dns_address().to_string();
}

/// Which default CIDRs the cluster has; -1 if they are custom. Older releases read this number to avoid them.
int number_of(const cluster_config& c) {
  for (int n = 0; n < network::default_cidrs_count; ++n)
    if (network::to_text(network::default_cidrs(n).pods) == c.cluster_cidr) return n;
  return -1;
}

error_or<> choose_cluster_network(cluster_config& c, node_host& host) {
  auto used = host.networks();
  for (auto& other : cidrs_of_other_clusters(c.instance, host.disk()))
    used.push_back(std::move(other));
  const auto cidrs = network::choose_cidrs(c.requested().cluster_cidr, c.requested().service_cidr, used, c.node_ips());
  if (!cidrs) return tl::make_unexpected(cidrs.error());
  apply_cidrs(c, *cidrs);
  if (!c.requested().domain.empty()) c.domain = c.requested().domain;
  if (!c.requested().network.empty()) c.network = c.requested().network;
  return {};
}

} // namespace

json::object instance_document(const cluster_config& c) {
  json::array roles;
  if (c.control_plane) roles.emplace_back("control-plane");
  if (c.worker) roles.emplace_back("worker");
  json::object out{{"version", format_version_of(c)},
                   {"number", number_of(c)},
                   {"instance", c.instance},
                   {"dataDir", c.data_dir},
                   {"clusterID", c.cluster_id},
                   {"nodeID", c.node_id},
                   {"founder", c.founder},
                   {"nodeName", c.node_name},
                   {"roles", std::move(roles)},
                   {"runtime", c.container_runtime().selected()},
                   {"apiPort", c.api_port},
                   {"linkPort", c.link_port},
                   {"clusterCIDR", c.cluster_cidr},
                   {"podCIDR", c.pod_cidr},
                   {"serviceCIDR", c.service_cidr},
                   {"dnsAddress", c.dns_address},
                   {"domain", c.domain}};
  if (c.network != "auto") out["network"] = c.network;
  if (!c.node_subnet.empty()) out["nodeSubnet"] = c.node_subnet;
  if (auto options = encode_options(c); !options.empty()) out["options"] = std::move(options);
  out["components"] = policies::joining::component_names(c.components());
  out["generation"] = c.generation;
  out["settingsSerial"] = c.settings_serial;
  out["flagsOnly"] = policies::joining::component_names(c.flags_only);
  out["disabled"] = policies::joining::component_names(c.disabled);
  out["disabledInCluster"] = policies::joining::component_names(c.disabled_in_cluster);
  return out;
}

namespace {

void read_ranges(const json::object& document, cluster_config& c) {
  auto text = [&](std::string_view name) { return std::string(api::string_at(document, {name})); };
  c.cluster_cidr = text("clusterCIDR");
  c.pod_cidr = text("podCIDR");
  c.service_cidr = text("serviceCIDR");
  c.dns_address = text("dnsAddress");
  c.domain = text("domain");
  if (document.contains("network")) c.network = text("network");
  c.node_subnet = text("nodeSubnet");
  c.cluster_id = text("clusterID");
  c.node_id = static_cast<std::uint64_t>(api::int_at(document, {"nodeID"}));
  c.founder = api::bool_at(document, {"founder"}, c.node_id == 1);
  c.api_port = static_cast<std::uint16_t>(api::int_at(document, {"apiPort"}));
  c.link_port = static_cast<std::uint16_t>(api::int_at(document, {"linkPort"}));
  if (auto* options = api::object_at(document, {"options"})) decode_options(*options, c);
  c.control_plane = c.worker = false;
  if (auto* roles = api::array_at(document, {"roles"}))
    for (auto& role : *roles) {
      c.control_plane |= role == "control-plane";
      c.worker |= role == "worker";
    }
  if (document.contains("components")) c.place(policies::joining::components_at(document, "components"));
  c.generation = static_cast<std::uint64_t>(api::int_at(document, {"generation"}));
  c.settings_serial = api::int_at(document, {"settingsSerial"});
  c.flags_only =
      document.contains("flagsOnly") ? policies::joining::components_at(document, "flagsOnly") : c.components();
  c.disabled = policies::joining::components_at(document, "disabled");
  c.disabled_in_cluster = policies::joining::components_at(document, "disabledInCluster");
}

/// Applies the flags of this start to a node that already exists.
error_or<> apply_restart_flags(cluster_config& c, const cluster_config& wanted, node_host& host) {
  if (auto updated = update_options(c, wanted); !updated) return updated;
  if (!wanted.node_name.empty() && wanted.node_name != c.node_name)
    fmt::print(stderr, "troupe: warning: --node-name is ignored, because this node is already named {}\n", c.node_name);
  // A port that cannot be opened must not be saved, or the start would still fail without the flag.
  if (const auto port = wanted.link_listener().port.value_or(c.link_port);
      port != c.link_port && !host.is_unavailable(c.data_dir) && !host.port_is_free(c.link_address, port))
    return failure(fmt::format("--link-port: cannot listen on port {}, which is in use or reserved for root", port));
  // Other nodes know the saved port, so port 0 keeps it while it is free.
  if (wanted.api_port != 0 || !host.port_is_free(c.api_listener().address, c.api_port)) c.api_port = wanted.api_port;
  return choose_node_addresses(c, wanted, host);
}

error_or<> make_data_dir(cluster_config& c, node_host& host) try {
  c.data_dir = host.create_data_dir(c.data_dir);
  return {};
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

} // namespace

error_or<cluster_config> load_instance(const std::string& data_dir, node_disk& disk, const char* file) {
  auto document = read_json(fs::path(data_dir) / file, disk);
  if (!document) return tl::make_unexpected(document.error());
  auto version = api::int_at(*document, {"version"});
  if (version > newest_version)
    return tl::make_unexpected(data_dir + "/cluster.json was written by a newer release; upgrade troupe");
  cluster_config c;
  c.data_dir = data_dir;
  c.instance = api::string_at(*document, {"instance"});
  c.node_name = api::string_at(*document, {"nodeName"});
  c.run_dir = "/run/troupe-" + c.instance;
  c.options.edit<runtime::runtime_options>().select(api::string_at(*document, {"runtime"}));
  if (version == 1) { // A cluster of one node, from before there were others.
    apply_cidrs(c, {network::default_cidrs(static_cast<int>(api::int_at(*document, {"number"})))});
    c.api_port = c.link_port = 0;
  } else {
    read_ranges(*document, c);
  }
  if (version < 1 || c.node_id == 0) return tl::make_unexpected(data_dir + "/cluster.json is damaged");
  return c;
}

bool is_from_newer_release(const std::string& data_dir, node_disk& disk) {
  const auto document = read_json(fs::path(data_dir) / "cluster.json", disk);
  return document && api::int_at(*document, {"version"}) > newest_version;
}

error_or<> save_instance(const cluster_config& c, node_host& host) {
  auto file = fs::path(c.data_dir) / "cluster.json";
  const auto document = policies::cluster::with_checksum(instance_document(c)).as_object();
  auto& disk = host.disk();
  const auto content = json::serialize(document) + "\n";
  if (read_json(file, disk) != document && !disk.save_public(file, content)) {
    // A control-plane node must be able to start on a full disk.
    host.stores().release_reserve(c.data_dir);
    if (const auto saved = disk.save_public(file, content); !saved)
      return failure(fmt::format("cannot write {}{}", file.string(), cause_in(saved.error().message())));
  }
  // The entry is only a hint for other clusters on this machine, and /run may be read-only.
  if (const auto entry = instance_registry / (c.instance + ".json");
      host.is_root() && read_json(entry, disk) != document && disk.create_directory(instance_registry))
    (void)disk.save_public(entry, content);
  return {};
}

error_or<cluster_config> complete(cluster_config c, node_host& host) {
  const auto link_port = c.link_listener().port;
  if (auto made = make_data_dir(c, host); !made) return tl::make_unexpected(made.error());
  if (host.disk().exists(fs::path(c.data_dir) / "cluster.json")) {
    auto there = load_instance(c.data_dir, host.disk());
    if (!there) return there;
    // The first node stops being the founder when its store moves away, but its command line stays the same.
    if (!there->founder && there->generation <= 1)
      return failure(fmt::format("{0} belongs to a node that joined a cluster; start it with 'troupe node "
                                 "--data-dir {0}'",
                                 c.data_dir));
    if (auto applied = apply_restart_flags(*there, c, host); !applied) return tl::make_unexpected(applied.error());
    c = std::move(*there);
  } else {
    auto prepared = prepare_node(c, host);
    if (!prepared) return prepared;
    const auto flags = std::exchange(c, std::move(*prepared));
    const auto chosen = choose_cluster_network(c, host).and_then([&] { return choose_node_addresses(c, flags, host); });
    if (!chosen) return tl::make_unexpected(chosen.error());
    // A second cluster on this machine finds the usual port taken.
    if (!link_port && !host.port_is_free(c.link_address, c.link_port)) c.link_port = 0;
    c.link_port_may_differ = !link_port;
  }
  if (link_port) c.link_port = *link_port;
  const bool is_new = c.cluster_id.empty();
  if (is_new) c.cluster_id = net::certificates::random_uuid(net::certificates::system_random());
  if (host.is_unavailable(c.data_dir)) return c; // This start will fail, so its flags must not be saved.
  if (is_new)
    if (auto begun = begin_initialization(c.data_dir, host); !begun) return tl::make_unexpected(begun.error());
  if (auto saved = save_instance(c, host); !saved) return tl::make_unexpected(saved.error());
  return c;
}

error_or<cluster_config> prepare_node(cluster_config c, node_host& host) {
  if (auto made = make_data_dir(c, host); !made) return tl::make_unexpected(made.error());
  c.instance = instance_of(c.data_dir);
  c.run_dir = "/run/troupe-" + c.instance;
  if (c.node_name.empty()) c.node_name = text::trim(host.disk().load(fs::path(c.data_dir) / reset_marker).value_or(""));
  if (c.node_name.empty()) c.node_name = host.name();
  if (host.disk().exists(fs::path(c.data_dir) / "cluster.json")) return c; // The node already has its name.
  if (auto valid = policies::joining::validate_node_name(c.node_name); !valid)
    return failure(valid.error());
  proxy::apply_new_node_defaults(c);
  return c;
}

error_or<cluster_config> complete_joined(cluster_config known, const cluster_config& wanted, node_host& host) {
  if (auto applied = apply_restart_flags(known, wanted, host); !applied) return tl::make_unexpected(applied.error());
  if (host.is_unavailable(known.data_dir)) return known;
  if (auto saved = save_instance(known, host); !saved) return tl::make_unexpected(saved.error());
  return known;
}

} // namespace troupe::actors::cluster
