#include "policies/network_policy/planner.hpp"
#include "policies/network_policy/peer.hpp"

namespace troupe::policies::network_policy {

namespace {

/// Of two pods that claim one address, the later one has it.
bool took_over(const api::object& pod, const api::object& from) {
  auto rank = [](const api::object& p) {
    return std::pair(!p.deleting(), api::string_at(p.metadata(), {"creationTimestamp"}));
  };
  return rank(pod) > rank(from);
}

bool same_for_layout(const api::object_ptr& a, const api::object_ptr& b) {
  return a && b && address_of(*a) == address_of(*b) && a->labels() == b->labels() && a->deleting() == b->deleting();
}

} // namespace

const api::object_table& planner::objects(input what) const noexcept {
  if (what == input::policies) return policy_objects_;
  if (what == input::namespaces) return sets_.namespaces();
  return what == input::peers ? sets_.peers() : sets_.own_pods();
}

void planner::put(input what, const api::object_key& key, const api::object_ptr& object) {
  switch (what) {
  case input::policies:
    return put_policy(key, object);
  case input::namespaces:
    return sets_.put_namespace(key, object);
  case input::peers:
    return sets_.put_peer(key, object);
  case input::own_pods:
    if (!policies_.empty() && !same_for_layout(sets_.own_pods().find(key), object)) stale_ = true;
    return sets_.put_own_pod(key, object);
  }
}

void planner::put_policy(const api::object_key& key, const api::object_ptr& object) {
  stale_ = true;
  if (!object) {
    policy_objects_.erase(key);
    policies_.erase(key);
    return;
  }
  policy_objects_.put(object);
  auto [at, fresh] = policies_.try_emplace(key);
  at->second.meaning = read_policy(*object);
  if (fresh)
    for (auto& id : at->second.chains)
      id = ++last_chain_;
}

chain planner::chain_of(const std::vector<policy_rule>& rules, direction way) {
  chain out{way, {}};
  for (auto& each : rules) {
    std::vector<rule> peers(each.any_peer ? 1 : 0);
    for (auto& selection : each.pods)
      peers.push_back({.peers = sets_.use({selection})});
    if (!each.addresses.empty()) peers.push_back({.addresses = each.addresses});
    for (auto& peer : peers) {
      if (each.any_port) out.rules.push_back(peer);
      for (auto& [transport, ports] : each.ports)
        out.rules.push_back({peer.peers, peer.addresses, transport, ports, 0});
      // A name is that of the destination's port, whichever the direction.
      for (auto& port : each.named_ports)
        out.rules.push_back({peer.peers, peer.addresses, port.transport, {}, sets_.use({{}, port, way == inbound})});
    }
  }
  return out;
}

layout planner::lay_out() {
  layout out;
  for (auto& [key, known] : policies_)
    for (auto way : directions)
      if (known.meaning.rules[way]) out.closed[way] = true;
  std::map<ipv4, api::object_ptr> holders;
  if (!out.idle())
    for (auto& pod : sets_.own_pods())
      if (auto address = address_of(*pod))
        if (auto& holder = holders[*address]; !holder || took_over(*pod, *holder)) holder = pod;
  for (auto& [address, pod] : holders) {
    auto& chains = out.pods[address];
    auto at = policies_.lower_bound({std::string(pod->ns()), ""});
    for (; at != policies_.end() && at->first.ns == pod->ns(); ++at) {
      auto& [meaning, ids] = at->second;
      if (!meaning.pods.matches(pod->labels())) continue;
      for (auto way : directions) {
        if (!meaning.rules[way]) continue;
        chains[way].push_back(ids[way]);
        if (!out.chains.contains(ids[way])) out.chains[ids[way]] = chain_of(*meaning.rules[way], way);
      }
    }
  }
  out.sets = sets_.keep_used();
  return out;
}

change planner::take(bool anew) {
  change out;
  if (!anew) out.before = taken_;
  if (stale_) {
    auto next = lay_out();
    if (!taken_ || next != *taken_) taken_ = std::make_shared<const layout>(std::move(next));
    stale_ = false;
  }
  out.after = taken_;
  // Without policies there is no table that could be changed.
  if (out.before && out.before->idle() && !out.after->idle()) out.before = nullptr;
  sets_.take(out, !out.before);
  return out;
}

} // namespace troupe::policies::network_policy
