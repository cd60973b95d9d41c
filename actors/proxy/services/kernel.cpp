#include "actors/proxy/services/kernel.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "net/dns/loopback_address.hpp"
#include "net/nftables/affinity.hpp"
#include "net/nftables/conntrack.hpp"
#include "net/nftables/generation.hpp"
#include "net/nftables/masquerade.hpp"
#include "net/nftables/purge.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <arpa/inet.h>
#include <fmt/format.h>
#include <fstream>
#include <spdlog/spdlog.h>

namespace troupe::actors::proxy {

namespace {

/// Settings that a node which forwards service traffic needs. Where /proc is read-only they may be right already.
void prepare_machine() {
  for (auto* path : {"/proc/sys/net/ipv4/ip_forward",
                     // Node ports on 127.0.0.1; the table refuses loopback destinations from outside.
                     "/proc/sys/net/ipv4/conf/all/route_localnet"}) {
    std::ofstream file(path);
    if (!(file << "1" << std::flush)) spdlog::warn("proxy: setting_failed path={}", path);
  }
}

/// A second node of the same cluster on this host has the same DNS address. Its server is bound to a port other than
/// 53, unlike a dnsmasq of the host that binds every address it finds.
bool has_cluster_dns_server(policies::services::ipv4 address) {
  const auto prefix = fmt::format("{:08X}:", htonl(address));
  std::ifstream sockets("/proc/thread-self/net/tcp");
  for (std::string slot, local, remote, state, rest; sockets >> slot >> local >> remote >> state;
       std::getline(sockets, rest)) {
    constexpr std::string_view listening = "0A", port_53 = ":0035";
    if (state == listening && local.starts_with(prefix) && !local.ends_with(port_53)) return true;
  }
  return false;
}

} // namespace

/// A client whose endpoint is gone gets another one with its next connection.
void kernel_state::forget_clients(const net::nftables::change& c) {
  auto lost = net::nftables::lost_endpoints(c);
  for (bool udp : {false, true}) {
    if (std::none_of(lost.begin(), lost.end(), [udp](auto& l) { return l.udp == udp; })) continue;
    auto done = client->run(net::nftables::list_affinity(table, udp)).and_then([&](const std::string& listing) {
      auto commands = net::nftables::forget_affinity(table, udp, listing, lost);
      return commands.empty() ? tl::expected<std::string, std::string>() : client->run(commands);
    });
    if (!done) spdlog::warn("proxy: clients_not_forgotten error=\"{}\"", done.error());
  }
}

caf::result<std::uint64_t> kernel_state::write(const kernel_job& job) {
  if (!client) {
    client = std::make_unique<net::nftables::client>();
    prepare_machine();
  }
  std::vector<std::string> scripts;
  if (job.replace)
    scripts = writer->replace(*job.what);
  else
    scripts.push_back(writer->apply(*job.what));
  for (auto& script : scripts) {
    if (script.empty()) continue;
    if (auto done = client->run(script); !done) return make_error(errc::unavailable, "nftables: " + done.error());
  }
  forget_clients(*job.what);
  auto cut = net::nftables::forget(net::nftables::cut_flows(*job.what), net::nftables::first_targets(*job.what));
  if (!cut) {
    // Rules are in place; such flows end by themselves when their clients fall silent.
    spdlog::warn("proxy: udp_flows_stay error=\"{}\"", cut.error());
    return std::uint64_t{0};
  }
  return static_cast<std::uint64_t>(*cut);
}

bool kernel_state::check() {
  namespace nft = net::nftables;
  auto now = nft::generation();
  if (!client || (now != 0 && now == generation)) return true;
  auto listing = client->list_rules();
  if (!listing) return true; // Writing says what is wrong.
  auto& pods = config.pod_cidr;
  bool masquerades = pods.empty() || nft::has_rule(*listing, nft::masquerade_table(config.instance), "masquerade");
  if (!masquerades) {
    auto done = client->run(nft::masquerade(config.instance, pods, {config.cluster_cidr, config.service_cidr}));
    if (done) spdlog::info("proxy: masquerading_written pods={}", pods);
    else spdlog::error("proxy: masquerading_failed error=\"{}\"", done.error());
  }
  bool there = nft::has_rule(*listing, table, "jump services");
  generation = masquerades && there ? now : 0;
  return there;
}

kernel_actor::behavior_type kernel(kernel_state::self_pointer self, proxy_config config) {
  self->state.config = config;
  self->state.table = net::nftables::table_name(config.instance);
  self->state.writer = std::make_unique<net::nftables::script_writer>(net::nftables::table_config{
    self->state.table, config.service_cidr, config.cluster_cidr, config.own_ports});
  tell_state(self, [self] {
    return api::json::object{{"table", self->state.table}, {"used", bool(self->state.client)}};
  });
  return {[self](write_atom, const kernel_job& job) { return self->state.write(job); },
          [self](status_atom) { return self->state.check(); }};
}

kernel_actor::behavior_type hollow_kernel(stateful<hollow_kernel_state, kernel_actor::base>* self) {
  tell_state(self, [] { return api::json::object{}; });
  return {[](write_atom, const kernel_job&) { return std::uint64_t{0}; }, [](status_atom) { return true; }};
}

kernel_actor spawn_kernel(caf::local_actor& parent, const environment& env, const proxy_config& config) {
  if (config.hollow) return parent.spawn(hollow_kernel);
  return spawn_blocking(parent, env, kernel, config);
}

std::vector<std::string> purge(const std::string& instance, const std::string& dns_address) {
  std::vector<std::string> left;
  if (auto done = net::nftables::purge(instance); !done) left.push_back("nftables table: " + done.error());
  if (auto address = policies::services::parse_ipv4(dns_address); address && !has_cluster_dns_server(*address))
    if (auto done = net::dns::remove_loopback_address(*address); !done)
      left.push_back("loopback address: " + done.error());
  return left;
}

} // namespace troupe::actors::proxy
