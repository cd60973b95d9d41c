#include "net/policy_table/commands.hpp"
#include "net/nftables/ruleset.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::policy_table {

namespace {

namespace model = policies::network_policy;
using nftables::address_type_of;
using nftables::keyword_of;
using policies::services::item_for;
using policies::services::to_text;
using text::ip_address;
using text::ip_family;

constexpr std::string_view direction_names[] = {"ingress", "egress"}, protocol_names[] = {"tcp", "udp", "sctp"};

std::string pod_chain(model::direction way, const ip_address& pod) {
  return fmt::format("{}_{:08x}{}", way == model::inbound ? "in" : "out", pod.number(), pod.v6 ? "_6" : "");
}

std::string_view suffix_of(ip_family family) { return family == ip_family::ipv6 ? "_6" : ""; }
std::string set_name(model::set_id id, ip_family family) { return fmt::format("s{}{}", id, suffix_of(family)); }
std::string pod_map(model::direction way, ip_family family) {
  return fmt::format("{}{}", direction_names[way], suffix_of(family));
}

std::string to_text(std::uint32_t port) { return std::to_string(port); }

template <class T> std::string ranges_text(const std::vector<model::interval<T>>& all) {
  std::string out;
  for (auto& [first, last] : all)
    out += (out.empty() ? "" : ", ") + to_text(first) + (first == last ? "" : "-" + to_text(last));
  return all.size() == 1 ? out : "{ " + out + " }";
}

bool matches_addresses(const model::rule& rule) {
  return rule.peers != 0 || !rule.addresses.empty() || rule.named_ports != 0;
}

/// Returns nothing if the rule has only addresses of the other family.
std::optional<std::string> rule_text(const model::rule& rule, model::direction way, ip_family family) {
  auto addresses = rule.addresses;
  std::erase_if(addresses, [family](const auto& each) { return each.first.family() != family; });
  if (addresses.empty() && !rule.addresses.empty()) return std::nullopt;
  std::string out;
  const std::string_view ip = keyword_of(family), peer = way == model::inbound ? "saddr" : "daddr";
  if (rule.peers != 0) out += fmt::format("{} {} @{} ", ip, peer, set_name(rule.peers, family));
  if (!addresses.empty()) out += fmt::format("{} {} {} ", ip, peer, ranges_text(addresses));
  if (rule.transport) {
    auto name = protocol_names[static_cast<std::size_t>(*rule.transport)];
    out += rule.named_ports != 0 ? fmt::format("{} daddr . {} dport @{} ", ip, name, set_name(rule.named_ports, family))
                                 : fmt::format("{} dport {} ", name, ranges_text(rule.ports));
  }
  return out + "accept";
}

/// Writes what tells two layouts apart. What is used is made first and removed last.
class script {
public:
  script(const table_config& config, const model::layout& before, const model::layout& after)
      : config_(config), table_(table_name(config.instance)), before_(before), after_(after) {}

  void make_table();
  void add_new();
  void remove_old();
  void elements(std::string_view verb, const std::map<model::set_id, std::vector<model::element>>& all);
  std::string text;
  std::size_t rules = 0;

private:
  void say(std::string_view command, std::string_view rest) {
    text += fmt::format("{} inet {} {}\n", command, table_, rest);
  }
  void add_rule(std::string_view chain, std::string_view rule) {
    say("add rule", fmt::format("{} {}", chain, rule));
    ++rules;
  }
  void write_pod(model::direction way, const ip_address& pod, const std::vector<model::chain_id>& chains);
  void close_unknown(model::direction way);
  void make_drop_log(model::direction way);
  void allow_dns(std::string_view chain, bool to_node);
  void write_chain(const std::string& name, const model::chain& chain);
  [[nodiscard]] bool has(ip_family family) const { return std::ranges::count(config_.families, family) > 0; }

  const table_config& config_;
  std::string table_;
  const model::layout &before_, &after_;
};

void script::make_table() {
  text += no_table(config_.instance);
  say("add table", "");
  for (auto way : model::directions) {
    for (const auto family : config_.families)
      say("add map", fmt::format("{} {{ type {} : verdict; }}", pod_map(way, family), address_type_of(family)));
    say("add chain", fmt::format("unknown_{}", direction_names[way]));
    if (config_.log_group != 0) make_drop_log(way);
  }
  // A chain for each end: that the sender may send does not spare a packet the receiver's policies.
  struct base_chain {
    std::string_view name, hook;
    model::direction way;
    int priority;
  };
  for (auto [name, hook, way, priority] :
       {base_chain{"from_pods", "forward", model::outbound, -2}, base_chain{"to_pods", "forward", model::inbound, -1},
        base_chain{"to_node", "input", model::outbound, -2}}) {
    say("add chain", fmt::format("{} {{ type filter hook {} priority {}; }}", name, hook, priority));
    add_rule(name, "ct state established,related accept");
    if (hook == "input") add_rule(name, "iifname \"lo\" accept");
    // Unlike ARP, neighbor discovery passes these hooks.
    if (has(ip_family::ipv6)) add_rule(name, "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept");
    if (way == model::outbound) allow_dns(name, hook == "input");
    for (const auto family : config_.families)
      add_rule(name, fmt::format("{} {} vmap @{}", keyword_of(family), way == model::inbound ? "daddr" : "saddr",
                                 pod_map(way, family)));
    add_rule(name, fmt::format("jump unknown_{}", direction_names[way]));
  }
}

/// Each client has its own rate limit, so that one cannot hide the others. The second limit protects the reader.
void script::make_drop_log(model::direction way) {
  const auto name = fmt::format("log_{}", direction_names[way]);
  say("add chain", name);
  for (const auto family : config_.families) {
    const auto rates = "rates_" + pod_map(way, family);
    say("add set", fmt::format("{} {{ type {}; size 4096; flags dynamic, timeout; timeout 10s; }}", rates,
                               address_type_of(family)));
    add_rule(name, fmt::format("ct state new update @{} {{ {} saddr limit rate 5/second burst 20 packets }} "
                               "limit rate 1000/second burst 200 packets log prefix \"{}\" group {}",
                               rates, keyword_of(family), direction_names[way], config_.log_group));
  }
}

/// The Service proxy has already translated the destination of a query.
void script::allow_dns(std::string_view chain, bool to_node) {
  const auto family = text::family_of(config_.dns_address);
  const auto allow = [&](const std::string& destination) {
    for (const auto* transport : {"tcp", "udp"})
      add_rule(chain,
               fmt::format("{0} daddr {1} meta l4proto {2} ct original {0} daddr {3} ct original proto-dst 53 accept",
                           keyword_of(family), destination, transport, config_.dns_address));
  };
  if (to_node) allow(config_.dns_address);
  // The built-in DNS servers of other processes and hosts have node addresses, which no selector can match.
  if (!config_.cluster_cidr.empty()) allow("!= " + item_for(family, config_.cluster_cidr));
}

void script::write_chain(const std::string& name, const model::chain& chain) {
  for (auto& rule : chain.rules)
    for (const auto family : config_.families) {
      if (const auto line = rule_text(rule, chain.way, family)) add_rule(name, *line);
      if (!matches_addresses(rule)) break;
    }
}

void script::write_pod(model::direction way, const ip_address& pod, const std::vector<model::chain_id>& chains) {
  auto name = pod_chain(way, pod);
  // A pod may reach itself through a service.
  if (!chains.empty())
    add_rule(name, fmt::format("{0} saddr {1} {0} daddr {1} accept", keyword_of(pod.family()), to_text(pod)));
  for (auto id : chains)
    add_rule(name, fmt::format("jump p{}", id));
  if (!chains.empty() && config_.log_group != 0) add_rule(name, fmt::format("jump log_{}", direction_names[way]));
  add_rule(name, chains.empty() ? "accept" : "drop");
}

/// By the bridge, too: that is where link-local IPv6 and broadcasts would get around the policies.
void script::close_unknown(model::direction way) {
  auto name = fmt::format("unknown_{}", direction_names[way]);
  say("flush chain", name);
  if (!after_.closed[way]) return;
  for (const auto family : policies::services::families_in(config_.pod_cidr))
    add_rule(name, fmt::format("{} {} {} drop", keyword_of(family), way == model::inbound ? "daddr" : "saddr",
                               item_for(family, config_.pod_cidr)));
  add_rule(name, fmt::format("{} \"{}\" drop", way == model::inbound ? "oifname" : "iifname", config_.bridge));
}

void script::add_new() {
  for (auto& [id, kind] : after_.sets)
    for (const auto family : config_.families)
      if (!before_.sets.contains(id))
        say("add set", fmt::format("{} {{ type {}{}; }}", set_name(id, family), address_type_of(family),
                                   kind == model::set_kind::addresses ? "" : " . inet_service"));
  for (auto& [id, chain] : after_.chains) {
    auto old = before_.chains.find(id);
    if (old != before_.chains.end() && old->second == chain) continue;
    auto name = fmt::format("p{}", id);
    say(old == before_.chains.end() ? "add chain" : "flush chain", name);
    write_chain(name, chain);
  }
  for (auto way : model::directions) {
    for (auto& [pod, chains] : after_.pods) {
      auto old = before_.pods.find(pod);
      bool fresh = old == before_.pods.end();
      if (!has(pod.family()) || (!fresh && old->second[way] == chains[way])) continue;
      say(fresh ? "add chain" : "flush chain", pod_chain(way, pod));
      write_pod(way, pod, chains[way]);
      if (fresh)
        say("add element",
            fmt::format("{} {{ {} : goto {} }}", pod_map(way, pod.family()), to_text(pod), pod_chain(way, pod)));
    }
    if (before_.closed[way] != after_.closed[way]) close_unknown(way);
  }
}

void script::remove_old() {
  auto remove_chain = [this](const std::string& name) {
    say("flush chain", name);
    say("delete chain", name);
  };
  for (auto& [pod, chains] : before_.pods) {
    if (after_.pods.contains(pod) || !has(pod.family())) continue;
    for (auto way : model::directions) {
      say("delete element", fmt::format("{} {{ {} }}", pod_map(way, pod.family()), to_text(pod)));
      remove_chain(pod_chain(way, pod));
    }
  }
  for (auto& [id, chain] : before_.chains)
    if (!after_.chains.contains(id)) remove_chain(fmt::format("p{}", id));
  for (auto& [id, kind] : before_.sets)
    for (const auto family : config_.families)
      if (!after_.sets.contains(id)) say("delete set", set_name(id, family));
}

void script::elements(std::string_view verb, const std::map<model::set_id, std::vector<model::element>>& all) {
  for (auto& [id, members] : all)
    for (const auto family : config_.families) {
      std::string list;
      for (auto& [address, port] : members)
        if (address.family() == family)
          list += (list.empty() ? "" : ", ") + to_text(address) + (port == 0 ? "" : " . " + std::to_string(port));
      if (!list.empty()) say(verb, fmt::format("{} {{ {} }}", set_name(id, family), list));
    }
}

} // namespace

std::string table_name(std::string_view instance) { return fmt::format("troupe-{}-policies", instance); }

std::string no_table(std::string_view instance) {
  return fmt::format("add table inet {0}\ndelete table inet {0}\n", table_name(instance));
}

std::string commands(const table_config& config, const policies::network_policy::change& what) {
  if (what.after->idle()) return no_table(config.instance);
  const model::layout nothing;
  script out(config, what.before ? *what.before : nothing, *what.after);
  if (!what.before) out.make_table();
  if (what.before != what.after) out.add_new();
  out.elements("delete element", what.removed);
  out.elements("add element", what.added);
  if (what.before != what.after) out.remove_old();
  return std::move(out.text);
}

bool is_complete(const table_config& config, const policies::network_policy::layout& wanted, std::string_view listing) {
  auto begin = listing.find(fmt::format("table inet {} {{", table_name(config.instance)));
  if (begin == listing.npos) return false;
  auto rest = listing.substr(begin, listing.find("\n}", begin) - begin);
  // Rules are what has a handle inside of a chain.
  std::size_t found = 0;
  while (!rest.empty()) {
    auto line = rest.substr(0, rest.find('\n'));
    if (line.starts_with("\t\t") && line.find(" # handle ") != line.npos) ++found;
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  }
  const model::layout nothing;
  script whole(config, nothing, wanted);
  whole.make_table();
  whole.add_new();
  return found == whole.rules;
}

} // namespace troupe::net::policy_table
