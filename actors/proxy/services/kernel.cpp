#include "actors/proxy/services/kernel.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/proxy/services/masquerade.hpp"
#include "net/dns/loopback_address.hpp"
#include "net/nftables/affinity.hpp"
#include "net/nftables/conntrack.hpp"
#include "net/nftables/generation.hpp"
#include "net/nftables/purge.hpp"
#include "net/process/process.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <fstream>
#include <spdlog/spdlog.h>
#include <thread>

namespace troupe::actors::proxy {

namespace {

constexpr const char* route_localnet = "/proc/sys/net/ipv4/conf/all/route_localnet";

/// Settings that a node which forwards service traffic needs. Where /proc is read-only they may be right already.
void prepare_machine() {
  for (auto* path : {"/proc/sys/net/ipv4/ip_forward",
                     // Node ports on 127.0.0.1; the table refuses loopback destinations from outside.
                     route_localnet}) {
    std::ofstream file(path);
    if (!(file << "1" << std::flush)) spdlog::warn("proxy: setting_failed path={}", path);
  }
}

/// Raises two conntrack settings to kube-proxy's defaults, and leaves higher values alone. Without its entry, a
/// half-closed connection to a Service breaks. The settings exist only after a rule has loaded the kernel module.
void raise_conntrack_limits() {
  const std::pair<std::string, unsigned> settings[] = {
    {"nf_conntrack_tcp_timeout_close_wait", 3600},
    {"nf_conntrack_max", 32768 * std::max(4U, std::thread::hardware_concurrency())}};
  for (const auto& [name, minimum] : settings) {
    const auto path = "/proc/sys/net/netfilter/" + name;
    unsigned current = 0;
    if (!(std::ifstream(path) >> current) || current == 0 || current >= minimum) continue;
    // The table size belongs to the whole machine, so a node in a network namespace cannot change it.
    if (!(std::ofstream(path) << minimum << std::flush)) spdlog::debug("proxy: setting_failed path={}", path);
  }
}

/// How many seconds the flows to a former DNS endpoint get to go idle. A draining server responds for longer.
constexpr int fade_seconds = 4;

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

/// Deleting the conntrack entry of a query would lose its response. Returns the other flows.
std::set<net::nftables::udp_flow> kernel_state::postpone_dns_flows(std::set<net::nftables::udp_flow> flows) {
  const auto dns_address = policies::services::parse_ipv4(config.dns_address);
  const bool was_fading = !fading.empty();
  std::erase_if(flows, [&](const auto& flow) {
    if (flow.address == dns_address) fading[flow] = fade_seconds;
    return flow.address == dns_address;
  });
  if (!was_fading && !fading.empty()) self->send(self, tick_atom::value);
  return flows;
}

/// New queries reuse source ports, and with them old entries. So idle entries are expired repeatedly, and only those of
/// clients that never pause are deleted in the end.
void kernel_state::fade() {
  std::set<net::nftables::udp_flow> young, old;
  for (auto& [flow, seconds_left] : fading)
    (seconds_left-- > 0 ? young : old).insert(flow);
  std::erase_if(fading, [](const auto& each) { return each.second < 0; });
  for (const auto& done : {net::nftables::expire(young, std::chrono::seconds(1)), net::nftables::forget(old)})
    if (!done) spdlog::warn("proxy: udp_flows_stay error=\"{}\"", done.error());
  if (!fading.empty()) self->delayed_send(self, std::chrono::seconds(1), tick_atom::value);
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
  if (job.replace) raise_conntrack_limits();
  forget_clients(*job.what);
  auto cut = net::nftables::forget(postpone_dns_flows(net::nftables::cut_flows(*job.what)),
                                   net::nftables::first_targets(*job.what));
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
  const bool masquerades = config.pod_cidr.empty() || keep_masquerade(*client, *listing, config);
  bool there = nft::has_rule(*listing, table, "jump services");
  generation = masquerades && there ? now : 0;
  return there;
}

real_kernel_actor::behavior_type kernel(kernel_state::self_pointer self, proxy_config config) {
  self->state.config = config;
  self->state.table = net::nftables::table_name(config.instance);
  self->state.writer = std::make_unique<net::nftables::script_writer>(net::nftables::table_config{
    self->state.table, config.service_cidr, config.cluster_cidr, config.own_ports});
  tell_state(self, [self] {
    return api::json::object{{"table", self->state.table}, {"used", bool(self->state.client)}};
  });
  return {[self](write_atom, const kernel_job& job) { return self->state.write(job); },
          [self](status_atom) { return self->state.check(); },
          [self](tick_atom) { self->state.fade(); }};
}

kernel_actor::behavior_type hollow_kernel(stateful<hollow_kernel_state, kernel_actor::base>* self) {
  tell_state(self, [] { return api::json::object{}; });
  return {[](write_atom, const kernel_job&) { return std::uint64_t{0}; }, [](status_atom) { return true; }};
}

kernel_actor spawn_kernel(caf::local_actor& parent, const environment& env, const proxy_config& config) {
  if (config.hollow) return parent.spawn(hollow_kernel);
  return spawn_blocking(parent, env, kernel, config);
}

std::vector<std::string> remove_rules(const std::string& instance) {
  namespace nft = net::nftables;
  if (!nft::permitted() || net::process::find_program("nft").empty()) return {};
  const auto table = nft::table_name(instance);
  nft::client client;
  auto listing = client.list_rules();
  if (listing && !nft::has_rule(*listing, table, "chain")) return {};
  if (listing) listing = client.run(nft::no_table(table));
  if (listing) listing = client.list_rules();
  if (!listing) return {"nftables table: " + listing.error()};
  spdlog::info("proxy: table_removed table={}", table);
  // The setting is unsafe without the rule that guards it. Other instances and kube-proxy have their own such rule.
  if (listing->find("chain rej_in") == std::string::npos && listing->find("KUBE-FIREWALL") == std::string::npos)
    std::ofstream(route_localnet) << "0";
  return {};
}

std::vector<std::string> purge(const std::string& instance, const std::string& dns_address) {
  std::vector<std::string> left;
  if (auto done = net::nftables::purge(instance); !done) left.push_back("nftables table: " + done.error());
  if (auto address = policies::services::parse_ipv4(dns_address))
    if (auto done = net::dns::release_loopback_address(*address, 0); !done)
      left.push_back("loopback address: " + done.error());
  return left;
}

} // namespace troupe::actors::proxy
