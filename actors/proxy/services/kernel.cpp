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
#include "net/nftables/listing.hpp"
#include "net/nftables/purge.hpp"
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
net::nftables::transaction saved_affinity(const net::nftables::table_id& table, const net::nftables::change& all) {
  const auto read = [&](const net::nftables::add_set& map) {
    auto clients = net::nftables::list_elements(table, map);
    if (!clients) spdlog::warn("proxy: affinity_not_listed error=\"{}\"", clients.error().message());
    return std::move(clients).value_or(std::vector<net::nftables::element>());
  };
  return net::nftables::restore_affinity(table, read, all.added);
}

/// How many seconds the flows to a former DNS endpoint get to go idle. A draining server responds for longer.
constexpr int fade_seconds = 4;

} // namespace

/// A client whose endpoint is gone gets another one with its next connection.
void kernel_state::forget_clients(const net::nftables::change& c) {
  namespace nft = net::nftables;
  const auto forget = [this](nft::table_family family, const nft::add_set& map, const auto& commands_for) {
    const auto done = nft::list_elements({family, table}, map).and_then([&](const std::vector<nft::element>& clients) {
      return nft::commit(commands_for(clients));
    });
    if (!done) health::reporter(*self).record(health::stale_connections, "session affinity", done.error().message());
  };
  const auto lost = nft::lost_endpoints(c);
  for (const bool udp : {false, true})
    if (std::ranges::any_of(lost, [udp](auto& l) { return l.udp == udp; }))
      forget(nft::table_family::ip, nft::affinity_map(udp),
             [&](auto& clients) { return nft::forget_affinity(table, udp, clients, lost); });
  for (const auto& each : nft::lost_addresses(c))
    forget(nft::table_family::ip6, each.first.addresses(),
           [&](auto& clients) { return each.first.forget(table, clients, each.second); });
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
  if (!std::exchange(has_written, true))
    for (const auto& each : writers) prepare_machine(each.first);
  for (auto& [family, writer] : writers) {
    const auto part = net::nftables::part_of(*job.what, family);
    auto affinity = job.replace ? saved_affinity({net::nftables::table_family_of(family), table}, part)
                                : net::nftables::transaction();
    for (const auto& script : job.replace ? writer.replace(part) : std::vector{writer.apply(part)}) {
      if (script.empty()) continue;
      // The transaction that recreates the maps also fills them, so no client is balanced again in between.
      if (!affinity.empty()) {
        const auto restored = commit(script + std::exchange(affinity, {}));
        if (restored) continue;
        spdlog::warn("proxy: affinity_not_restored error=\"{}\"", restored.error().message());
      }
      if (auto done = job.replace ? commit(script) : commit_update(script); !done)
        return make_error(errc::unavailable, "nftables: " + done.error().message());
    }
    if (!job.replace) continue;
    const net::nftables::table_watch watch({net::nftables::table_family_of(family), table}, net::nftables::entry_chain);
    watches.insert_or_assign(family, watch).first->second.remember();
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
  if (!has_written || (now != 0 && now == generation)) return true;
  bool there = true;
  for (const auto& [family, watch] : watches) {
    const auto unchanged = watch.is_unchanged();
    health::reporter(*self).set(health::service_rules_not_checked, table, unchanged ? "" : unchanged.error().message());
    if (!unchanged) return true;
    there = there && *unchanged;
  }
  const bool masquerades = config.pod_cidr.empty() || keep_masquerade(*self, config);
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
    return api::json::object{{"table", self->state.table}, {"used", self->state.has_written}};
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
  if (!nft::permitted()) return {};
  const auto name = nft::table_name(instance);
  const auto tables = nft::list_tables();
  if (!tables) return {"nftables table: " + tables.error().message()};
  nft::transaction removal;
  for (const auto& table : *tables)
    if (table.name == name) removal += nft::no_table(table);
  if (removal.empty()) return {};
  if (const auto done = nft::commit(removal); !done) return {"nftables table: " + done.error().message()};
  spdlog::info("proxy: table_removed table={}", name);
  // The setting is unsafe without the rule that guards it. Other instances and kube-proxy have their own such rule.
  const auto has_guard = [&](const nft::table_id& table) {
    if (table.family != nft::table_family::ip || table.name == name) return false;
    if (table.name != "filter") return table.name.starts_with(nft::table_name(""));
    const auto chains = nft::count_rules_by_chain(table);
    return chains && chains->contains("KUBE-FIREWALL");
  };
  const bool had_ipv4 = std::ranges::count(*tables, nft::table_id{nft::table_family::ip, name}) > 0;
  if (had_ipv4 && std::ranges::none_of(*tables, has_guard)) (void)net::netlink::set_sysctl(route_localnet, "0");
  return {};
}

std::vector<std::string> purge(const std::string& instance, const std::string& dns_address) {
  auto left = remove_rules(instance);
  if (auto done = net::nftables::purge(instance); !done) left.push_back("nftables table: " + done.error().message());
  if (auto address = policies::services::parse_address(dns_address))
    if (auto done = net::dns::release_loopback_address(*address, 0); !done)
      left.push_back("loopback address: " + done.error().message());
  return left;
}

} // namespace troupe::actors::proxy
