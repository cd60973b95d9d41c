#include "policies/proxy/network_policy/policy.hpp"
#include "policies/api/services/rule_limits.hpp"
#include <algorithm>
#include <charconv>

namespace troupe::policies::network_policy {

namespace {

constexpr std::int64_t port_max = 65535;

/// Older objects have bits set behind the length, or zeros in front of decimal numbers; Kubernetes ignores both.
std::optional<range> range_of_cidr(std::string_view text) {
  auto *at = text.data(), *end = at + text.size();
  std::uint32_t address = 0, number = 0;
  for (char separator : {'.', '.', '.', '/'}) {
    auto [next, error] = std::from_chars(at, end, number);
    if (error != std::errc{} || number > 255 || next == end || *next != separator) return std::nullopt;
    address = address << 8 | number;
    at = next + 1;
  }
  auto [next, error] = std::from_chars(at, end, number);
  if (error != std::errc{} || next != end || number > 32) return std::nullopt;
  auto hosts = static_cast<std::uint32_t>((std::uint64_t{1} << (32 - number)) - 1);
  return range{address & ~hosts, address | hosts};
}

/// The kernel refuses intervals that overlap.
void merge_ranges(std::vector<range>& all) {
  std::ranges::sort(all);
  std::vector<range> out;
  for (auto& each : all) {
    if (!out.empty() && each.first <= std::uint64_t{out.back().last} + 1)
      out.back().last = std::max(out.back().last, each.last);
    else
      out.push_back(each);
  }
  all = std::move(out);
}

void add_block(std::vector<range>& to, const api::json::object& block) {
  auto rest = range_of_cidr(api::string_at(block, {"cidr"}));
  if (!rest) return;
  std::vector<range> holes;
  if (auto* except = api::array_at(block, {"except"}))
    for (auto& text : *except) {
      auto hole = text.is_string() ? range_of_cidr(text.get_string()) : std::nullopt;
      if (!hole) return;
      if (hole->last >= rest->first && hole->first <= rest->last) holes.push_back(*hole);
    }
  merge_ranges(holes);
  for (auto& hole : holes) {
    if (hole.first > rest->first) to.push_back({rest->first, hole.first - 1});
    if (hole.last >= rest->last) return;
    rest->first = hole.last + 1;
  }
  to.push_back(*rest);
}

void add_peer(policy_rule& to, const api::json::value& peer, std::string_view ns) {
  if (auto* block = api::object_at(peer, {"ipBlock"})) return add_block(to.addresses, *block);
  auto *namespaces = api::object_at(peer, {"namespaceSelector"}), *pods = api::object_at(peer, {"podSelector"});
  if (!namespaces && !pods) return;
  const api::json::object everything;
  auto by_namespace = api::label_selector::from_document(namespaces ? namespaces : &everything),
       by_pod = api::label_selector::from_document(pods ? pods : &everything);
  if (by_namespace && by_pod) to.pods.push_back({namespaces ? std::string() : std::string(ns), *by_namespace, *by_pod});
}

void add_port(policy_rule& to, const api::json::value& entry) {
  auto transport = protocol_of(api::string_at(entry, {"protocol"}));
  auto* port = api::find(entry, {"port"});
  if (port && port->is_string()) return to.named_ports.push_back({transport, std::string(port->get_string())});
  bool all = !port || port->is_null();
  auto first = api::int_at(entry, {"port"}), last = all ? port_max : api::int_at(entry, {"endPort"}, first);
  if (first >= 0 && first <= last && last <= port_max)
    to.ports[transport].push_back({static_cast<std::uint32_t>(first), static_cast<std::uint32_t>(last)});
}

policy_rule read_rule(const api::json::value& entry, direction way, std::string_view ns) {
  policy_rule out;
  auto *peers = api::array_at(entry, {way == inbound ? "from" : "to"}), *ports = api::array_at(entry, {"ports"});
  out.any_peer = !peers || peers->empty();
  out.any_port = !ports || ports->empty();
  if (peers)
    for (auto& peer : *peers)
      add_peer(out, peer, ns);
  if (ports)
    for (auto& port : *ports)
      add_port(out, port);
  merge_ranges(out.addresses);
  for (auto& [transport, ranges] : out.ports)
    merge_ranges(ranges);
  return out;
}

} // namespace

policy read_policy(const api::object& object) {
  policy out;
  if (auto* document = api::object_at(object.spec(), {"podSelector"}))
    out.pods = api::label_selector::from_document(document).value_or(api::label_selector::nothing());
  auto* types = api::array_at(object.spec(), {"policyTypes"});
  std::size_t budget = services::network_product_max;
  for (auto way : directions) {
    auto* entries = api::array_at(object.spec(), {way == inbound ? "ingress" : "egress"});
    const api::json::value type(way == inbound ? "Ingress" : "Egress");
    bool isolates = types && !types->empty() ? std::find(types->begin(), types->end(), type) != types->end()
                                             : way == inbound || (entries && !entries->empty());
    if (!isolates) continue;
    auto& rules = out.rules[way].emplace();
    if (!entries) continue;
    for (auto& entry : *entries) {
      // Validation rejects such a policy, but an older one may be stored. Skipping a rule only allows less traffic.
      const auto cost = services::policy_rule_combinations(api::find(entry, {way == inbound ? "from" : "to"}),
                                                           api::find(entry, {"ports"}));
      if (cost > budget) {
        ++out.skipped_rules;
        continue;
      }
      budget -= cost;
      rules.push_back(read_rule(entry, way, object.ns()));
    }
  }
  return out;
}

} // namespace troupe::policies::network_policy
