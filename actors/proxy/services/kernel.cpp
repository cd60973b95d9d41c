#include "actors/proxy/services/kernel.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/proxy/services/masquerade.hpp"
#include "net/dns/loopback_address.hpp"
#include "net/netlink/forwarding.hpp"
#include "net/nftables/affinity.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/conntrack.hpp"
#include "net/nftables/purge.hpp"
#include "net/process/process.hpp"
#include "policies/framework/health/problems/service_rules_not_checked.hpp"
#include "policies/framework/health/problems/stale_connections.hpp"
#include "policies/text/address.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fstream>
#include <spdlog/spdlog.h>
#include <thread>
#include <utility>

namespace troupe::actors::proxy {

namespace {

constexpr std::string_view route_localnet = "ipv4/conf/all/route_localnet";

/// Settings that a node which forwards service traffic needs.
void prepare_machine(text::ip_family family) {
  auto done = net::netlink::enable_forwarding(family);
  // Node ports on 127.0.0.1; the table refuses loopback destinations from outside.
  if (done && family == text::ip_family::ipv4) done = net::netlink::set_sysctl(route_localnet, "1");
  if (!done) spdlog::warn("proxy: setting_failed error=\"{}\"", done.error());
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

/// Returns the commands that carry session affinity over from the table that is about to be replaced.
std::string saved_affinity(net::nftables::client& nft, std::string_view table, text::ip_family family,
                           const net::nftables::change& all) {
  if (std::ranges::none_of(all.added, [](const auto& each) { return each.second.sticky_seconds > 0; })) return {};
  const auto listing = nft.run(fmt::format("list table {} {}", net::nftables::keyword_of(family), table));
  if (listing) return net::nftables::restore_affinity(table, *listing, all.added);
  // This is normal after a reboot, when there is no table.
  spdlog::debug("proxy: affinity_not_listed error=\"{}\"", listing.error().message());
  return {};
}

/// How many seconds the flows to a former DNS endpoint get to go idle. A draining server responds for longer.
constexpr int fade_seconds = 4;

} // namespace

/// A client whose endpoint is gone gets another one with its next connection.
void kernel_state::forget_clients(const net::nftables::change& c) {
  const auto forget = [this](const std::string& list, const auto& commands_for) {
    const auto done = client->run(list).and_then([&](const std::string& listing) {
      const auto commands = commands_for(listing);
      return commands.empty() ? error_or<std::string>() : client->run(commands);
    });
    if (!done) health::reporter(*self).record(health::stale_connections, "session affinity", done.error().message());
  };
  const auto lost = net::nftables::lost_endpoints(c);
  for (const bool udp : {false, true})
    if (std::ranges::any_of(lost, [udp](auto& l) { return l.udp == udp; }))
      forget(net::nftables::list_affinity(table, udp),
             [&](auto& listing) { return net::nftables::forget_affinity(table, udp, listing, lost); });
  for (const auto& each : net::nftables::lost_addresses(c))
    forget(each.first.list(table), [&](auto& listing) { return each.first.forget(table, listing, each.second); });
}

/// Deleting the conntrack entry of a query would lose its response. Returns the other flows.
std::set<net::nftables::udp_flow> kernel_state::postpone_dns_flows(std::set<net::nftables::udp_flow> flows) {
  const auto dns_address = policies::services::parse_address(config.dns_address);
  const bool was_fading = !fading.empty();
  std::erase_if(flows, [&](const auto& flow) {
    if (flow.address == dns_address) fading[flow] = fade_seconds;
    return flow.address == dns_address;
  });
  const tracing::scope untraced({}, "fade");
  if (!was_fading && !fading.empty()) self->defer("fade", [this] { fade(); });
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
    if (!done) health::reporter(*self).record(health::stale_connections, "DNS", done.error().message());
  if (!fading.empty()) self->after("fade", std::chrono::seconds(1), [this] { fade(); });
}

caf::result<std::uint64_t> kernel_state::write(const kernel_job& job) {
  tracing::set_work(tracing::category::outside);
  tracing::set_detail("nftables");
  if (!client) {
    client = std::make_unique<net::nftables::client>();
    for (const auto& each : writers) prepare_machine(each.first);
  }
  for (auto& [family, writer] : writers) {
    const auto part = net::nftables::part_of(*job.what, family);
    auto affinity = job.replace ? saved_affinity(*client, table, family, part) : std::string();
    for (const auto& script : job.replace ? writer.replace(part) : std::vector{writer.apply(part)}) {
      if (script.empty()) continue;
      // The transaction that recreates the maps also fills them, so no client is balanced again in between.
      if (!affinity.empty()) {
        const auto restored = client->run(script + std::exchange(affinity, {}));
        if (restored) continue;
        spdlog::warn("proxy: affinity_not_restored error=\"{}\"", restored.error().message());
      }
      if (auto done = job.replace ? client->run(script) : client->update(script); !done)
        return make_error(errc::unavailable, "nftables: " + done.error().message());
    }
  }
  if (job.replace) raise_conntrack_limits();
  forget_clients(*job.what);
  auto cut = net::nftables::forget(postpone_dns_flows(net::nftables::cut_flows(*job.what)),
                                   net::nftables::first_targets(*job.what));
  if (!cut) {
    // Rules are in place; such flows end by themselves when their clients fall silent.
    health::reporter(*self).record(health::stale_connections, "UDP", cut.error().message());
    return std::uint64_t{0};
  }
  return static_cast<std::uint64_t>(*cut);
}

bool kernel_state::check() {
  namespace nft = net::nftables;
  auto now = nft::generation();
  if (!client || (now != 0 && now == generation)) return true;
  auto listing = client->list_rules();
  health::reporter(*self).set(health::service_rules_not_checked, table, listing ? "" : listing.error().message());
  if (!listing) return true;
  const bool masquerades = config.pod_cidr.empty() || keep_masquerade(*self, *client, *listing, config);
  const bool there = std::ranges::all_of(
      writers, [&](auto& each) { return nft::has_rule(*listing, table, "jump services", each.first); });
  generation = masquerades && there ? now : 0;
  return there;
}

kernel_actor::behavior_type kernel(kernel_state::self_pointer self, proxy_config config) {
  self->state.config = config;
  self->state.table = net::nftables::table_name(config.instance);
  using policies::services::item_for;
  for (const auto family : policies::services::families_in(config.service_cidr))
    self->state.writers.emplace(family,
                                net::nftables::table_config{self->state.table, item_for(family, config.service_cidr),
                                                            item_for(family, config.cluster_cidr), config.own_ports});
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

std::vector<std::string> remove_rules(const std::string& instance) {
  namespace nft = net::nftables;
  if (!nft::permitted() || net::process::find_program("nft").empty()) return {};
  const auto table = nft::table_name(instance);
  nft::client client;
  auto listing = client.list_rules();
  std::string commands;
  for (const auto family : {text::ip_family::ipv4, text::ip_family::ipv6})
    if (listing && nft::has_rule(*listing, table, "chain", family)) commands += nft::no_table(table, family);
  if (listing && commands.empty()) return {};
  const bool had_ipv4 = listing && nft::has_rule(*listing, table, "chain");
  if (listing) listing = client.run(commands);
  if (listing) listing = client.list_rules();
  if (!listing) return {"nftables table: " + listing.error().message()};
  spdlog::info("proxy: table_removed table={}", table);
  // The setting is unsafe without the rule that guards it. Other instances and kube-proxy have their own such rule.
  if (had_ipv4 && listing->find("ip saddr != 127.0.0.0/8") == std::string::npos &&
      listing->find("KUBE-FIREWALL") == std::string::npos)
    (void)net::netlink::set_sysctl(route_localnet, "0");
  return {};
}

std::vector<std::string> purge(const std::string& instance, const std::string& dns_address) {
  std::vector<std::string> left;
  if (auto done = net::nftables::purge(instance); !done) left.push_back("nftables table: " + done.error().message());
  if (auto address = policies::services::parse_address(dns_address))
    if (auto done = net::dns::release_loopback_address(*address, 0); !done)
      left.push_back("loopback address: " + done.error().message());
  return left;
}

} // namespace troupe::actors::proxy
