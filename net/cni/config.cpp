#include "net/cni/config.hpp"
#include "net/process/programs.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::net::cni {

namespace json = api::json;

namespace {
constexpr std::string_view spec_version = "1.0.0";
constexpr std::size_t interface_name_limit = 15; // IFNAMSIZ without the zero.
} // namespace

error_or<std::vector<policies::network::subnet>> parse_pod_cidrs(std::string_view list) {
  std::vector<policies::network::subnet> out;
  for (const auto item : text::split(list, ',')) {
    const auto cidr = policies::network::parse_subnet(item);
    if (!cidr || cidr->bits < 8 || cidr->bits > cidr->base.bits() - 3)
      return failure(fmt::format("\"{}\" is not a subnet for pods", item));
    out.push_back(*cidr);
  }
  return out;
}

std::string bridge_name(std::string_view instance) {
  auto plain = fmt::format("tr-{}", instance);
  if (plain.size() <= interface_name_limit) return plain;
  return fmt::format("{}-{:05x}", plain.substr(0, interface_name_limit - 6), api::fnv1a(instance) & 0xfffff);
}

json::object bridge_config(const bridge_network& n) {
  json::array range_sets; // A pod gets one address from each set.
  for (const auto& cidr : policies::network::parse_subnets(n.subnet))
    range_sets.push_back(json::array(1, json::object{{"subnet", to_text(cidr)},
                                                     {"gateway", cidr.first_host().to_string()},
                                                     {"rangeStart", cidr.base.plus(2).to_string()}}));
  return {{"cniVersion", spec_version},
          {"name", n.name},
          {"type", "bridge"},
          {"bridge", n.bridge},
          {"isDefaultGateway", true},
          {"forceAddress", false},
          {"hairpinMode", true},
          {"ipMasq", false},
          {"mtu", n.mtu},
          {"ipam", json::object{{"type", "host-local"},
                                {"dataDir", n.data_dir},
                                {"ranges", std::move(range_sets)}}}};
}

json::object portmap_config(const bridge_network& n, const std::vector<port>& ports, const json::object& previous) {
  json::array mappings;
  for (auto& p : ports) {
    json::object m{{"hostPort", p.host}, {"containerPort", p.container}, {"protocol", p.protocol}};
    if (!p.host_ip.empty()) m["hostIP"] = p.host_ip;
    mappings.push_back(std::move(m));
  }
  return {{"cniVersion", spec_version},
          {"name", n.name},
          {"type", "portmap"},
          {"snat", true},
          {"capabilities", json::object{{"portMappings", true}}},
          {"runtimeConfig", json::object{{"portMappings", std::move(mappings)}}},
          {"prevResult", previous}};
}

json::object network_list(const bridge_network& n) {
  auto bridge = bridge_config(n);
  for (auto common : {"cniVersion", "name"}) bridge.erase(common);
  json::object ports{{"type", "portmap"}, {"snat", true}, {"capabilities", json::object{{"portMappings", true}}}};
  return {{"cniVersion", spec_version},
          {"name", n.name},
          {"plugins", json::array{std::move(bridge), std::move(ports)}}};
}

std::vector<std::string> environment(std::string_view verb, const attachment& to, const std::string& bin_dir) {
  std::vector<std::string> out{fmt::format("CNI_COMMAND={}", verb), "CNI_CONTAINERID=" + to.id, "CNI_NETNS=" + to.netns,
                               "CNI_IFNAME=" + to.interface, "CNI_PATH=" + bin_dir,
                               "PATH=" + process::search_path()};
  if (!to.args.empty()) out.push_back("CNI_ARGS=" + to.args);
  return out;
}

} // namespace troupe::net::cni
