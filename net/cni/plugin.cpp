#include "net/cni/plugin.hpp"
#include "net/cni/bridge.hpp"
#include "net/process/process.hpp"
#include "net/process/programs.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <unistd.h>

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

std::string parse_error(std::string_view plugin, int exit_code, std::string_view out, std::string_view err) {
  auto doc = api::parse_or_null(out);
  auto words = api::string_at(doc, {"msg"});
  if (!words.empty()) {
    auto details = api::string_at(doc, {"details"});
    return details.empty() ? fmt::format("plugin type=\"{}\" failed: {}", plugin, words)
                           : fmt::format("plugin type=\"{}\" failed: {}: {}", plugin, words, details);
  }
  while (err.ends_with('\n')) err.remove_suffix(1);
  if (err.empty()) return fmt::format("plugin type=\"{}\" failed with exit code {}", plugin, exit_code);
  return fmt::format("plugin type=\"{}\" failed: {}", plugin, text::first_bytes(err, 1024));
}

std::string find_plugin(std::string_view path, std::string_view type) {
  while (!path.empty()) {
    auto directory = text::take_until(path, ':');
    auto file = fmt::format("{}/{}", directory, type);
    if (::access(file.c_str(), X_OK) == 0) return file;
  }
  return {};
}

error_or<std::string> plugins::call(std::string_view verb, const attachment& to, const json::object& config,
                                    std::chrono::milliseconds timeout) const {
  auto type = std::string(api::string_at(config, {"type"}));
  auto program = find_plugin(path_, type);
  if (program.empty()) return failure(fmt::format("failed to find plugin \"{}\" in path [{}]", type, path_));
  auto input = json::serialize(config);
  auto done = process::run({.argv = {program}, .env = environment(verb, to, path_), .input = input, .limit = timeout});
  if (done.timed_out) return failure("plugin type=\"" + type + "\" failed: timed out");
  if (!done.ok()) return tl::unexpected(parse_error(type, done.code, done.out, done.err));
  return std::move(done.out);
}

error_or<result> plugins::add(const bridge_network& network, const std::vector<port>& ports,
                              const attachment& to) const {
  auto out = attach_to_bridge(network, to);
  if (!out) {
    (void)detach_from_bridge(network, to); // The caller's `remove` repeats this and reports a failure.
    return out;
  }
  if (ports.empty()) return out;
  auto mapped = call("ADD", to, portmap_config(network, ports, out->document));
  if (!mapped) {
    (void)remove(network, ports, to, out->document);
    return tl::unexpected(mapped.error());
  }
  return out;
}

error_or<> plugins::map_ports(const bridge_network& network, const std::vector<port>& ports, const attachment& to,
                              const json::object& previous) const {
  auto done = call("ADD", to, portmap_config(network, ports, previous));
  if (!done) return tl::unexpected(done.error());
  return {};
}

error_or<> plugins::remove(const bridge_network& network, const std::vector<port>& ports, const attachment& to,
                           const json::object& previous) const {
  error_or<> out;
  if (!ports.empty())
    if (auto done = call("DEL", to, portmap_config(network, ports, previous)); !done)
      out = tl::unexpected(done.error());
  if (auto done = detach_from_bridge(network, to); !done) out = tl::unexpected(done.error());
  return out;
}

} // namespace troupe::net::cni
