#include "policies/controller_manager/node/pod_cidr.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/framework/stock_node.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

std::optional<std::string> highest_free_cidr(const pod_cidr_view& view, const pod_cidr_offers& offers) {
  const auto whole = network::parse_subnet(services::primary_item(view.cluster_cidr));
  if (!whole) return std::nullopt;
  std::vector<network::subnet> used;
  const auto use = [&](std::string_view cidr) {
    if (const auto range = network::parse_subnet(cidr)) used.push_back(*range);
  };
  for (const auto& member : view.members)
    if (!member.removed) use(member.pod_cidr);
  for (const auto& node : view.nodes)
    for (const auto cidr : corev1::node(*node).spec().pod_cidrs())
      use(cidr);
  for (const auto& [node, cidr] : offers)
    use(cidr);
  std::optional<std::string> highest;
  for (auto i = network::node_capacity(view.cluster_cidr); i-- > 0;) {
    const auto candidate = network::node_cidr(*whole, i);
    if (std::ranges::any_of(used, [&](const auto& range) { return range.overlaps(candidate); })) continue;
    if (highest) return highest; // A lower one remains for the registrar.
    highest = network::to_text(candidate);
  }
  return std::nullopt;
}

step set_pod_cidrs(const api::object& node, const std::string& list) {
  auto body = editable(node);
  const auto spec = corev1::node_editor(body).spec().set_pod_cidr(services::primary_item(list)).clear_pod_cidrs();
  for (const auto cidr : text::split(list, ','))
    spec.add_to_pod_cidrs(cidr);
  return update({"", "nodes"}, std::move(body));
}

} // namespace

bool lacks_pod_cidr(corev1::node node, std::string_view cluster_cidr) {
  const auto primary = node.spec().pod_cidr();
  if (primary.empty()) return true;
  return cluster_cidr.find(',') != cluster_cidr.npos && node.spec().pod_cidrs().size() < 2 &&
         network::node_cidrs(cluster_cidr, primary) != primary;
}

plan plan_pod_cidr(const pod_cidr_view& view, const api::object_key& key, pod_cidr_offers& offers) {
  plan out;
  const auto waits = [&](const std::string& name) {
    const auto node = view.nodes.find({"", name});
    return node && !node->deleting() && corev1::node(*node).spec().pod_cidr().empty() &&
           !cluster::is_troupe_node(name, node.get(), view.members);
  };
  // A repeated attempt chooses again, because a Troupe node may have joined since the last one.
  std::erase_if(offers, [&](const auto& offer) { return offer.first == key.name || !waits(offer.first); });
  const auto node = view.nodes.find(key);
  if (!waits(key.name)) {
    const auto primary = node ? corev1::node(*node).spec().pod_cidr() : "";
    if (!primary.empty() && lacks_pod_cidr(*node, view.cluster_cidr))
      out.then(set_pod_cidrs(*node, network::node_cidrs(view.cluster_cidr, primary)));
    return out;
  }
  const auto cidr = highest_free_cidr(view, offers);
  if (!cidr) {
    out.events.push_back({node, true, "CIDRNotAvailable",
                          fmt::format("no pod CIDR is free in {}; remove unused nodes", view.cluster_cidr)});
    out.look_again_after(std::chrono::minutes(1));
    return out;
  }
  offers[key.name] = *cidr;
  out.then(set_pod_cidrs(*node, network::node_cidrs(view.cluster_cidr, *cidr)));
  out.reason = "assigns the pod CIDR " + *cidr;
  return out;
}

} // namespace troupe::policies::controllers
