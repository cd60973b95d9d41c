#include "net/policy_table/commands.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::policy_table {

namespace {

namespace model = policies::network_policy;
using policies::services::to_text;

constexpr std::string_view direction_names[] = {"ingress", "egress"}, protocol_names[] = {"tcp", "udp", "sctp"};

std::string pod_chain(model::direction way, model::ipv4 pod) {
  return fmt::format("{}_{:08x}", way == model::inbound ? "in" : "out", pod);
}

std::string ranges_text(const std::vector<model::range>& all, bool addresses) {
  auto number = [=](std::uint32_t n) { return addresses ? to_text(n) : std::to_string(n); };
  std::string out;
  for (auto& [first, last] : all)
    out += (out.empty() ? "" : ", ") + number(first) + (first == last ? "" : "-" + number(last));
  return all.size() == 1 ? out : "{ " + out + " }";
}

std::string rule_text(const model::rule& rule, model::direction way) {
  std::string out;
  std::string_view peer = way == model::inbound ? "saddr" : "daddr";
  if (rule.peers != 0) out += fmt::format("ip {} @s{} ", peer, rule.peers);
  if (!rule.addresses.empty()) out += fmt::format("ip {} {} ", peer, ranges_text(rule.addresses, true));
  if (rule.transport) {
    auto name = protocol_names[static_cast<std::size_t>(*rule.transport)];
    out += rule.named_ports != 0 ? fmt::format("ip daddr . {} dport @s{} ", name, rule.named_ports)
                                 : fmt::format("{} dport {} ", name, ranges_text(rule.ports, false));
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
  void write_pod(model::direction way, model::ipv4 pod, const std::vector<model::chain_id>& chains);
  void close_unknown(model::direction way);

  const table_config& config_;
  std::string table_;
  const model::layout &before_, &after_;
};

void script::make_table() {
  text += no_table(config_.instance);
  say("add table", "");
  for (auto way : direction_names) {
    say("add map", fmt::format("{} {{ type ipv4_addr : verdict; }}", way));
    say("add chain", fmt::format("unknown_{}", way));
  }
  // A chain for each end: that the sender may send does not spare a packet the receiver's policies.
  struct base_chain {
    std::string_view name, hook, way, address;
    int priority;
  };
  for (auto [name, hook, way, address, priority] : {base_chain{"from_pods", "forward", "egress", "saddr", -2},
                                                    base_chain{"to_pods", "forward", "ingress", "daddr", -1},
                                                    base_chain{"to_node", "input", "egress", "saddr", -2}}) {
    say("add chain", fmt::format("{} {{ type filter hook {} priority {}; }}", name, hook, priority));
    add_rule(name, "ct state established,related accept");
    if (hook == "input") {
      add_rule(name, "iifname \"lo\" accept");
      // The Service proxy has already translated port 53 to the port of the node's DNS server.
      for (auto transport : {"tcp", "udp"})
        add_rule(name,
                 fmt::format("ip daddr {0} meta l4proto {1} ct original ip daddr {0} ct original proto-dst 53 accept",
                             config_.dns_address, transport));
    }
    // The built-in DNS servers of other processes and hosts have node addresses, which no selector can match.
    if (way == "egress" && !config_.cluster_cidr.empty())
      for (auto transport : {"tcp", "udp"})
        add_rule(name,
                 fmt::format("ip daddr != {} meta l4proto {} ct original ip daddr {} ct original proto-dst 53 accept",
                             config_.cluster_cidr, transport, config_.dns_address));
    add_rule(name, fmt::format("ip {} vmap @{}", address, way));
    add_rule(name, fmt::format("jump unknown_{}", way));
  }
}

void script::write_pod(model::direction way, model::ipv4 pod, const std::vector<model::chain_id>& chains) {
  auto name = pod_chain(way, pod);
  // A pod may reach itself through a service.
  if (!chains.empty()) add_rule(name, fmt::format("ip saddr {0} ip daddr {0} accept", to_text(pod)));
  for (auto id : chains)
    add_rule(name, fmt::format("jump p{}", id));
  add_rule(name, chains.empty() ? "accept" : "drop");
}

/// By the bridge, too: that is where link-local IPv6 and broadcasts would get around the policies.
void script::close_unknown(model::direction way) {
  auto name = fmt::format("unknown_{}", direction_names[way]);
  say("flush chain", name);
  if (!after_.closed[way]) return;
  if (!config_.pod_cidr.empty())
    add_rule(name, fmt::format("ip {} {} drop", way == model::inbound ? "daddr" : "saddr", config_.pod_cidr));
  add_rule(name, fmt::format("{} \"{}\" drop", way == model::inbound ? "oifname" : "iifname", config_.bridge));
}

void script::add_new() {
  for (auto& [id, kind] : after_.sets)
    if (!before_.sets.contains(id))
      say("add set",
          fmt::format("s{} {{ type ipv4_addr{}; }}", id, kind == model::set_kind::addresses ? "" : " . inet_service"));
  for (auto& [id, chain] : after_.chains) {
    auto old = before_.chains.find(id);
    if (old != before_.chains.end() && old->second == chain) continue;
    auto name = fmt::format("p{}", id);
    say(old == before_.chains.end() ? "add chain" : "flush chain", name);
    for (auto& rule : chain.rules)
      add_rule(name, rule_text(rule, chain.way));
  }
  for (auto way : model::directions) {
    for (auto& [pod, chains] : after_.pods) {
      auto old = before_.pods.find(pod);
      bool fresh = old == before_.pods.end();
      if (!fresh && old->second[way] == chains[way]) continue;
      say(fresh ? "add chain" : "flush chain", pod_chain(way, pod));
      write_pod(way, pod, chains[way]);
      if (fresh)
        say("add element",
            fmt::format("{} {{ {} : goto {} }}", direction_names[way], to_text(pod), pod_chain(way, pod)));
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
    if (after_.pods.contains(pod)) continue;
    for (auto way : model::directions) {
      say("delete element", fmt::format("{} {{ {} }}", direction_names[way], to_text(pod)));
      remove_chain(pod_chain(way, pod));
    }
  }
  for (auto& [id, chain] : before_.chains)
    if (!after_.chains.contains(id)) remove_chain(fmt::format("p{}", id));
  for (auto& [id, kind] : before_.sets)
    if (!after_.sets.contains(id)) say("delete set", fmt::format("s{}", id));
}

void script::elements(std::string_view verb, const std::map<model::set_id, std::vector<model::element>>& all) {
  for (auto& [id, members] : all) {
    std::string list;
    for (auto& [address, port] : members)
      list += (list.empty() ? "" : ", ") + to_text(address) + (port == 0 ? "" : " . " + std::to_string(port));
    say(verb, fmt::format("s{} {{ {} }}", id, list));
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
