#include "net/cni/config.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/text/address.hpp"
#include "policies/text/ip.hpp"
#include <fmt/format.h>

namespace troupe::net::cni {

namespace json = api::json;

namespace {
constexpr std::string_view spec_version = "1.0.0";
constexpr std::size_t interface_name_limit = 15; // IFNAMSIZ without the zero.
} // namespace

std::string subnet::gateway() const { return policies::services::to_text(base + 1); }

tl::expected<subnet, std::string> parse_subnet(std::string_view text) {
  const auto cidr = text::parse_cidr(text);
  if (!cidr || cidr->base.v6 || cidr->prefix < 8 || cidr->prefix > 29 || cidr->network() != cidr->base)
    return tl::unexpected(fmt::format("\"{}\" is not an IPv4 subnet for pods", text));
  return subnet{cidr->base.v4(), cidr->prefix};
}

std::string bridge_name(std::string_view instance) {
  auto plain = fmt::format("tr-{}", instance);
  if (plain.size() <= interface_name_limit) return plain;
  return fmt::format("{}-{:05x}", plain.substr(0, interface_name_limit - 6), api::fnv1a(instance) & 0xfffff);
}

json::object bridge_config(const bridge_network& n) {
  json::object range{{"subnet", n.subnet}};
  if (auto s = parse_subnet(n.subnet)) {
    range["gateway"] = s->gateway();
    range["rangeStart"] = policies::services::to_text(s->base + 2);
  }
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
                                {"ranges", json::array(1, json::array(1, std::move(range)))}}}};
}

json::object portmap_config(const bridge_network& n, const std::vector<port>& ports, const json::object& previous) {
  json::array mappings;
  for (auto& p : ports) {
    json::object m{{"hostPort", p.host}, {"containerPort", p.container}, {"protocol", p.protocol}};
    if (!p.host_ip.empty() && p.host_ip != "0.0.0.0") m["hostIP"] = p.host_ip;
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
                               "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"};
  if (!to.args.empty()) out.push_back("CNI_ARGS=" + to.args);
  return out;
}

} // namespace troupe::net::cni
