#include "net/policy_table/commands.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::policy_table {

namespace {

namespace model = policies::network_policy;
namespace nft = nftables;
using nft::field;
using nft::verdict;
using policies::services::item_for;
using text::ip_address;
using text::ip_family;

constexpr std::string_view direction_names[] = {"ingress", "egress"};
constexpr field port_fields[] = {field::tcp_dport, field::udp_dport, field::sctp_dport};

std::string pod_chain(model::direction way, const ip_address& pod) {
  return fmt::format("{}_{:08x}{}", way == model::inbound ? "in" : "out", pod.number(), pod.v6 ? "_6" : "");
}
std::string policy_chain(model::chain_id id) { return fmt::format("p{}", id); }
std::string unknown_chain(model::direction way) { return fmt::format("unknown_{}", direction_names[way]); }
std::string log_chain(model::direction way) { return fmt::format("log_{}", direction_names[way]); }

std::string_view suffix_of(ip_family family) { return family == ip_family::ipv6 ? "_6" : ""; }
std::string set_name(model::set_id id, ip_family family) { return fmt::format("s{}{}", id, suffix_of(family)); }
std::string pod_map(model::direction way, ip_family family) {
  return fmt::format("{}{}", direction_names[way], suffix_of(family));
}

field pod_end(model::direction way, ip_family family) {
  return way == model::inbound ? nft::daddr(family) : nft::saddr(family);
}
field peer_end(model::direction way, ip_family family) {
  return way == model::inbound ? nft::saddr(family) : nft::daddr(family);
}

bool matches_addresses(const model::rule& rule) {
  return rule.peers != 0 || !rule.addresses.empty() || rule.named_ports != 0;
}

/// Returns nothing if the rule has only addresses of the other family.
std::optional<nft::statements> statements_of(const model::rule& rule, model::direction way, ip_family family) {
  nft::match addresses{peer_end(way, family), {}};
  for (const auto& [first, last] : rule.addresses)
    if (first.family() == family) addresses.ranges.emplace_back(first.number(), last.number());
  if (addresses.ranges.empty() && !rule.addresses.empty()) return std::nullopt;
  nft::statements out;
  if (rule.peers != 0) out.emplace_back(nft::lookup{{addresses.left}, set_name(rule.peers, family)});
  if (!addresses.ranges.empty()) out.emplace_back(addresses);
  if (rule.transport) {
    nft::match ports{port_fields[static_cast<std::size_t>(*rule.transport)], {}};
    for (const auto& [first, last] : rule.ports)
      ports.ranges.emplace_back(first, last);
    if (rule.named_ports != 0)
      out.emplace_back(nft::lookup{{nft::daddr(family), ports.left}, set_name(rule.named_ports, family)});
    else
      out.emplace_back(ports);
  }
  out.emplace_back(verdict::accept());
  return out;
}

/// Writes what tells two layouts apart. What is used is made first and removed last.
class script {
public:
  script(const table_config& config, const model::layout& before, const model::layout& after)
      : config_(config), out_(table_of(config.instance)), before_(before), after_(after) {}

  void make_table();
  void add_new();
  void remove_old();
  /// `Command` is `add_elements` or `delete_elements`.
  template <class Command> void elements(const std::map<model::set_id, std::vector<model::element>>& all);
  nft::transaction take() { return out_.take(); }

private:
  /// Leaves the chain empty.
  void begin_chain(const std::string& name, bool is_new) {
    is_new ? out_.chain(name) : out_.add(nft::flush_chain{name});
  }
  void write_base_chain(const std::string& name, nft::attachment base, model::direction way);
  void write_pod(model::direction way, const ip_address& pod, const std::vector<model::chain_id>& chains);
  void close_unknown(model::direction way);
  void make_drop_log(model::direction way);
  void allow_dns(const std::string& chain, bool to_node);
  void write_chain(const std::string& name, const model::chain& chain);
  [[nodiscard]] bool has(ip_family family) const { return std::ranges::count(config_.families, family) > 0; }

  const table_config& config_;
  nft::table_writer out_;
  const model::layout &before_, &after_;
};

void script::make_table() {
  out_.recreate();
  for (auto way : model::directions) {
    for (const auto family : config_.families)
      out_.add(nft::add_set{.name = pod_map(way, family), .key = {pod_end(way, family)}, .has_verdicts = true});
    out_.chain(unknown_chain(way));
    if (config_.log_group != 0) make_drop_log(way);
  }
  // A chain for each end: that the sender may send does not spare a packet the receiver's policies.
  write_base_chain("from_pods", {nft::hook::forward, -2}, model::outbound);
  write_base_chain("to_pods", {nft::hook::forward, -1}, model::inbound);
  write_base_chain("to_node", {nft::hook::input, -2}, model::outbound);
}

void script::write_base_chain(const std::string& name, nft::attachment base, model::direction way) {
  constexpr unsigned neighbor_solicitation = 135, neighbor_advertisement = 136;
  const bool to_node = base.at == nft::hook::input;
  const auto accept = [&](nft::match condition) { out_.rule(name, {std::move(condition), verdict::accept()}); };
  out_.chain(name, base);
  accept(nft::has_any(field::ct_state, nft::state_established | nft::state_related));
  if (to_node) accept(nft::is(field::iifname, nft::interface_number("lo")));
  // Unlike ARP, neighbor discovery passes these hooks.
  if (has(ip_family::ipv6))
    accept({field::icmpv6_type, {nft::interval(neighbor_solicitation), nft::interval(neighbor_advertisement)}});
  if (way == model::outbound) allow_dns(name, to_node);
  for (const auto family : config_.families)
    out_.rule(name, {nft::verdict_map{{pod_end(way, family)}, pod_map(way, family)}});
  out_.rule(name, {verdict::jump(unknown_chain(way))});
}

/// Each client has its own rate limit, so that one cannot hide the others. The second limit protects the reader.
void script::make_drop_log(model::direction way) {
  out_.chain(log_chain(way));
  for (const auto family : config_.families) {
    const nft::add_set rates{.name = "rates_" + pod_map(way, family),
                             .key = {nft::saddr(family)},
                             .has_timeouts = true,
                             .is_dynamic = true,
                             .size = 4096,
                             .timeout = std::chrono::seconds(10)};
    out_.add(rates);
    out_.rule(log_chain(way),
              {nft::has_any(field::ct_state, nft::state_new),
               nft::update_set{.set = rates.name, .key = rates.key, .limit = nft::rate_limit{5, 20}},
               nft::rate_limit{1000, 200}, nft::log_packet{std::string(direction_names[way]), config_.log_group}});
  }
}

/// The Service proxy has already translated the destination of a query.
void script::allow_dns(const std::string& chain, bool to_node) {
  const auto family = text::family_of(config_.dns_address);
  const auto server = nft::addresses_of(config_.dns_address);
  const auto allow = [&](const nft::match& destination) {
    for (const auto transport : {nft::proto_tcp, nft::proto_udp})
      out_.rule(chain, {destination, nft::is(field::l4proto, transport), nft::is(nft::original_daddr(family), server),
                        nft::is(field::original_dport, 53), verdict::accept()});
  };
  if (to_node) allow(nft::is(nft::daddr(family), server));
  // The built-in DNS servers of other processes and hosts have node addresses, which no selector can match.
  if (!config_.cluster_cidr.empty())
    allow(nft::is_not(nft::daddr(family), nft::addresses_of(item_for(family, config_.cluster_cidr))));
}

void script::write_chain(const std::string& name, const model::chain& chain) {
  for (auto& rule : chain.rules)
    for (const auto family : config_.families) {
      if (auto body = statements_of(rule, chain.way, family)) out_.rule(name, std::move(*body));
      if (!matches_addresses(rule)) break;
    }
}

void script::write_pod(model::direction way, const ip_address& pod, const std::vector<model::chain_id>& chains) {
  const auto name = pod_chain(way, pod);
  if (chains.empty()) return out_.rule(name, {verdict::accept()});
  // A pod may reach itself through a service.
  out_.rule(name, {nft::is(nft::saddr(pod.family()), pod.number()), nft::is(nft::daddr(pod.family()), pod.number()),
                   verdict::accept()});
  for (auto id : chains)
    out_.rule(name, {verdict::jump(policy_chain(id))});
  if (config_.log_group != 0) out_.rule(name, {verdict::jump(log_chain(way))});
  out_.rule(name, {verdict::drop()});
}

/// By the bridge, too: that is where link-local IPv6 and broadcasts would get around the policies.
void script::close_unknown(model::direction way) {
  const auto name = unknown_chain(way);
  begin_chain(name, false);
  if (!after_.closed[way]) return;
  for (const auto family : policies::services::families_in(config_.pod_cidr))
    out_.rule(name,
              {nft::is(pod_end(way, family), nft::addresses_of(item_for(family, config_.pod_cidr))), verdict::drop()});
  const auto interface = way == model::inbound ? field::oifname : field::iifname;
  out_.rule(name, {nft::is(interface, nft::interface_number(config_.bridge)), verdict::drop()});
}

void script::add_new() {
  for (auto& [id, kind] : after_.sets)
    for (const auto family : config_.families) {
      if (before_.sets.contains(id)) continue;
      nft::add_set set{set_name(id, family), {nft::daddr(family)}};
      if (kind == model::set_kind::addresses_and_ports) set.key.emplace_back(field::dport);
      out_.add(std::move(set));
    }
  for (auto& [id, chain] : after_.chains) {
    auto old = before_.chains.find(id);
    if (old != before_.chains.end() && old->second == chain) continue;
    begin_chain(policy_chain(id), old == before_.chains.end());
    write_chain(policy_chain(id), chain);
  }
  for (auto way : model::directions) {
    for (auto& [pod, chains] : after_.pods) {
      auto old = before_.pods.find(pod);
      bool fresh = old == before_.pods.end();
      if (!has(pod.family()) || (!fresh && old->second[way] == chains[way])) continue;
      begin_chain(pod_chain(way, pod), fresh);
      write_pod(way, pod, chains[way]);
      if (fresh)
        out_.add(nft::add_elements{pod_map(way, pod.family()),
                                   {{.key = {nft::value::of(pod)}, .result = verdict::go_to(pod_chain(way, pod))}}});
    }
    if (before_.closed[way] != after_.closed[way]) close_unknown(way);
  }
}

void script::remove_old() {
  const auto remove_chain = [this](const std::string& name) {
    out_.add(nft::flush_chain{name});
    out_.add(nft::delete_chain{name});
  };
  for (auto& [pod, chains] : before_.pods) {
    if (after_.pods.contains(pod) || !has(pod.family())) continue;
    for (auto way : model::directions) {
      out_.add(nft::delete_elements{pod_map(way, pod.family()), {{.key = {nft::value::of(pod)}}}});
      remove_chain(pod_chain(way, pod));
    }
  }
  for (auto& [id, chain] : before_.chains)
    if (!after_.chains.contains(id)) remove_chain(policy_chain(id));
  for (auto& [id, kind] : before_.sets)
    for (const auto family : config_.families)
      if (!after_.sets.contains(id)) out_.add(nft::delete_set{set_name(id, family)});
}

template <class Command> void script::elements(const std::map<model::set_id, std::vector<model::element>>& all) {
  for (auto& [id, members] : all)
    for (const auto family : config_.families) {
      Command one{set_name(id, family), {}};
      for (auto& [address, port] : members) {
        if (address.family() != family) continue;
        nft::values key{nft::value::of(address)};
        if (port != 0) key.push_back(nft::value::port(port));
        one.elements.push_back({std::move(key)});
      }
      if (!one.elements.empty()) out_.add(std::move(one));
    }
}

} // namespace

nft::table_id table_of(std::string_view instance) {
  return {nft::table_family::inet, fmt::format("troupe-{}-policies", instance)};
}

nft::transaction commands(const table_config& config, const policies::network_policy::change& what) {
  if (what.after->idle()) return nft::no_table(table_of(config.instance));
  const model::layout nothing;
  script out(config, what.before ? *what.before : nothing, *what.after);
  if (!what.before) out.make_table();
  if (what.before != what.after) out.add_new();
  out.elements<nft::delete_elements>(what.removed);
  out.elements<nft::add_elements>(what.added);
  if (what.before != what.after) out.remove_old();
  return out.take();
}

std::size_t rule_count(const table_config& config, const policies::network_policy::layout& wanted) {
  const model::layout nothing;
  script whole(config, nothing, wanted);
  whole.make_table();
  whole.add_new();
  return whole.take().count_rules();
}

} // namespace troupe::net::policy_table
