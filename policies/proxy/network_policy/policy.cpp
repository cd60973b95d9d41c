#include "policies/proxy/network_policy/policy.hpp"
#include "policies/api/services/rule_limits.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>

namespace troupe::policies::network_policy {

namespace {

constexpr std::int64_t port_max = 65535;

/// Older objects have bits set behind the length, or zeros in front of decimal numbers; Kubernetes ignores both.
std::optional<address_range> range_of_cidr(std::string_view input) {
  const auto cidr = text::parse_cidr(input);
  return cidr ? std::optional(address_range{cidr->network(), cidr->last()}) : std::nullopt;
}

bool is_next(std::uint32_t port, std::uint32_t after) { return port == after + 1; }
bool is_next(const ip_address& address, const ip_address& after) { return address == after.plus(1); }

/// The kernel refuses intervals that overlap.
template <class T> void merge_ranges(std::vector<interval<T>>& all) {
  std::ranges::sort(all);
  std::vector<interval<T>> out;
  for (auto& each : all) {
    if (!out.empty() && (each.first <= out.back().last || is_next(each.first, out.back().last)))
      out.back().last = std::max(out.back().last, each.last);
    else
      out.push_back(each);
  }
  all = std::move(out);
}

void add_block(std::vector<address_range>& to, networkingv1::ip_block block) {
  auto rest = range_of_cidr(block.cidr());
  if (!rest) return;
  std::vector<address_range> holes;
  for (const auto text : block.except()) {
    auto hole = range_of_cidr(text);
    if (!hole) return;
    if (hole->last >= rest->first && hole->first <= rest->last) holes.push_back(*hole);
  }
  merge_ranges(holes);
  for (auto& hole : holes) {
    if (hole.first > rest->first)
      to.push_back({rest->first, ip_address::from_number(hole.first.family(), hole.first.number() - 1)});
    if (hole.last >= rest->last) return;
    rest->first = hole.last.plus(1);
  }
  to.push_back(*rest);
}

void add_peer(policy_rule& to, networkingv1::network_policy_peer peer, std::string_view ns) {
  if (const auto block = peer.ip_block()) return add_block(to.addresses, block);
  const auto namespaces = peer.namespace_selector(), pods = peer.pod_selector();
  if (!namespaces && !pods) return;
  // The document of a missing selector is empty, so it selects everything.
  auto by_namespace = api::label_selector::from(namespaces.document()),
       by_pod = api::label_selector::from(pods.document());
  if (by_namespace && by_pod) to.pods.push_back({namespaces ? std::string() : std::string(ns), *by_namespace, *by_pod});
}

void add_port(policy_rule& to, networkingv1::network_policy_port entry) {
  const auto transport = protocol_of(entry.protocol().value_or(""));
  const auto port = entry.port();
  if (port && port->is_string()) return to.named_ports.push_back({transport, std::string(port->string())});
  const auto first = port ? port->number() : 0, last = port ? entry.end_port().value_or(first) : port_max;
  if (first >= 0 && first <= last && last <= port_max)
    to.ports[transport].push_back({static_cast<std::uint32_t>(first), static_cast<std::uint32_t>(last)});
}

using peer_list = api::list_view<networkingv1::network_policy_peer>;
using port_list = api::list_view<networkingv1::network_policy_port>;

policy_rule read_rule(peer_list peers, port_list ports, std::string_view ns) {
  policy_rule out;
  out.any_peer = peers.empty();
  out.any_port = ports.empty();
  for (const auto peer : peers)
    add_peer(out, peer, ns);
  for (const auto port : ports)
    add_port(out, port);
  merge_ranges(out.addresses);
  for (auto& [transport, ranges] : out.ports)
    merge_ranges(ranges);
  return out;
}

} // namespace

policy read_policy(networkingv1::network_policy object) {
  const auto spec = object.spec();
  policy out;
  if (const auto selector = spec.pod_selector())
    out.pods = api::label_selector::from(selector).value_or(api::label_selector::nothing());
  std::size_t budget = services::network_product_max;
  const auto add_rule = [&](direction way, peer_list peers, port_list ports) {
    // Validation rejects such a policy, but an older one may be stored. Skipping a rule only allows less traffic.
    const auto cost = services::policy_rule_combinations(peers, ports);
    if (cost > budget) {
      ++out.skipped_rules;
      return;
    }
    budget -= cost;
    out.rules[way]->push_back(read_rule(peers, ports, object.ns()));
  };
  const auto types = spec.policy_types();
  if (types.empty() || types.contains("Ingress")) {
    out.rules[inbound].emplace();
    for (const auto entry : spec.ingress())
      add_rule(inbound, entry.from(), entry.ports());
  }
  if (types.empty() ? !spec.egress().empty() : types.contains("Egress")) {
    out.rules[outbound].emplace();
    for (const auto entry : spec.egress())
      add_rule(outbound, entry.to(), entry.ports());
  }
  return out;
}

} // namespace troupe::policies::network_policy
