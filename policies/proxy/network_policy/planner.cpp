#include "policies/proxy/network_policy/planner.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/interface/peer.hpp"
#include <utility>

namespace troupe::policies::network_policy {

namespace {

std::string definition_text(const set_definition& what) {
  auto out =
      what.of.ns + '\n' + what.of.namespaces.text() + '\n' + what.of.pods.text() + (what.own_pods ? "\nown" : "\n");
  if (what.port) out += '\n' + what.port->name + '/' + std::to_string(static_cast<int>(what.port->transport));
  return out;
}

/// `object` is null while the namespace is not known: a selector must not take that for one without labels.
bool covers(const pod_selection& selection, std::string_view ns, const api::object_ptr& object) {
  if (!selection.ns.empty()) return selection.ns == ns;
  return selection.namespaces.selects_everything() || (object && selection.namespaces.matches(object->labels()));
}

} // namespace

const std::vector<std::uint16_t>& address_sets::ports_in(const entry& set, const api::object& pod) {
  static const std::vector<std::uint16_t> any{0}, none;
  if (!set.what.port) return any;
  auto [known, fresh] = named_ports_.try_emplace(&pod);
  if (fresh) known->second = named_ports_of(pod);
  const auto found = known->second.find({set.what.port->name, set.what.port->transport});
  return found == known->second.end() ? none : found->second;
}

void address_sets::count(entry& set, const api::object& pod, int by) {
  ++comparisons_;
  if (!set.what.of.pods.matches(pod.labels())) return;
  for (const auto& address : addresses_of(pod))
    for (auto port : ports_in(set, pod)) {
      const element one{address, port};
      auto& holders = set.pods[one];
      set.touched.try_emplace(one, holders > 0);
      holders += by;
      if (holders == 0) set.pods.erase(one);
    }
}

void address_sets::count_namespace(entry& set, std::string_view ns, int by) {
  for (auto& pod : (set.what.own_pods ? own_pods_ : peers_).in_namespace(ns))
    count(set, *pod, by);
}

void address_sets::put_pod(bool own, const api::object_key& key, const api::object_ptr& pod) {
  auto& table = own ? own_pods_ : peers_;
  auto before = table.find(key), ns = namespaces_.find({"", key.ns});
  for (auto& [text, set] : sets_) {
    if (set.what.own_pods != own || !covers(set.what.of, key.ns, ns)) continue;
    if (before) count(set, *before, -1);
    if (pod) count(set, *pod, 1);
  }
  named_ports_.erase(before.get());
  pod ? table.put(pod) : table.erase(key);
}

void address_sets::put_peer(const api::object_key& key, const api::object_ptr& peer) { put_pod(false, key, peer); }
void address_sets::put_own_pod(const api::object_key& key, const api::object_ptr& pod) { put_pod(true, key, pod); }

void address_sets::put_namespace(const api::object_key& key, const api::object_ptr& ns) {
  auto before = namespaces_.find(key);
  for (auto& [text, set] : sets_)
    if (bool now = covers(set.what.of, key.name, ns); now != covers(set.what.of, key.name, before))
      count_namespace(set, key.name, now ? 1 : -1);
  ns ? namespaces_.put(ns) : namespaces_.erase(key);
}

void address_sets::fill(entry& set) {
  auto& what = set.what;
  if (!what.of.ns.empty()) {
    count_namespace(set, what.of.ns, 1);
  } else if (what.of.namespaces.selects_everything()) {
    for (auto& pod : what.own_pods ? own_pods_ : peers_)
      count(set, *pod, 1);
  } else {
    for (auto& ns : namespaces_)
      if (covers(what.of, ns->name(), ns)) count_namespace(set, ns->name(), 1);
  }
}

set_id address_sets::use(const set_definition& what, std::size_t* size) {
  auto [at, fresh] = sets_.try_emplace(definition_text(what));
  auto& set = at->second;
  set.used = true;
  if (fresh) {
    set.id = ++last_id_;
    set.what = what;
    fill(set);
  }
  if (size) *size = set.pods.size();
  return set.id;
}

std::size_t address_sets::elements() const noexcept {
  std::size_t out = 0;
  for (auto& [text, set] : sets_)
    out += set.pods.size();
  return out;
}

std::map<set_id, set_kind> address_sets::keep_used() {
  std::erase_if(sets_, [](auto& each) { return !each.second.used; });
  std::map<set_id, set_kind> out;
  for (auto& [text, set] : sets_) {
    set.used = false;
    out[set.id] = set.what.port ? set_kind::addresses_and_ports : set_kind::addresses;
  }
  return out;
}

void address_sets::take(change& to, bool all) {
  for (auto& [text, set] : sets_) {
    if (all) {
      for (auto& [one, holders] : set.pods)
        to.added[set.id].push_back(one);
    } else {
      for (auto& [one, was_there] : set.touched)
        if (was_there != set.pods.contains(one)) (was_there ? to.removed : to.added)[set.id].push_back(one);
    }
    set.touched.clear();
  }
}

namespace {

/// Of two pods that claim one address, the later one has it.
bool took_over(const api::object& pod, const api::object& from) {
  auto rank = [](corev1::pod p) { return std::pair(!p.deleting(), p.metadata().creation_timestamp()); };
  return rank(pod) > rank(from);
}

bool same_for_layout(const api::object_ptr& a, const api::object_ptr& b) {
  return a && b && addresses_of(*a) == addresses_of(*b) && text::equal_json(a->labels(), b->labels()) &&
         a->deleting() == b->deleting();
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

/// Writes the rules of one namespace until they reach a limit.
class planner::namespace_writer {
public:
  namespace_writer(address_sets& sets, const namespace_limits& limits) : sets_(sets), limits_(limits) {}

  /// A jump needs no set, so only the limit on rules applies.
  bool add_jump() { return ++rules_ <= limits_.rules; }

  /// Returns false if rules were omitted.
  bool add_rules(chain& to, const std::vector<policy_rule>& rules) {
    for (auto& each : rules) {
      if (each.any_peer && !add_ports(to, each, {})) return false;
      for (auto& selection : each.pods)
        if (full() || !add_ports(to, each, {.peers = use({selection})})) return false;
      if (!each.addresses.empty() && !add_ports(to, each, {.addresses = each.addresses})) return false;
    }
    return true;
  }

private:
  [[nodiscard]] bool full() const {
    return rules_ >= limits_.rules || used_.size() + lists_ > limits_.sets || elements_ >= limits_.elements;
  }

  set_id use(const set_definition& what) {
    std::size_t size = 0;
    const auto id = sets_.use(what, &size);
    if (used_.insert(id).second) unpaid_elements_ += size;
    return id;
  }

  bool add_ports(chain& to, const policy_rule& from, const rule& peer) {
    if (from.any_port && !add(to, peer)) return false;
    for (auto& [transport, ports] : from.ports)
      if (!add(to, {peer.peers, peer.addresses, transport, ports, 0})) return false;
    // A name is that of the destination's port, whichever the direction.
    for (auto& port : from.named_ports)
      if (full() || !add(to, {peer.peers, peer.addresses, port.transport, {}, use({{}, port, to.way == inbound})}))
        return false;
    return true;
  }

  /// Elements count only after their first rule is written, so that one set of any size always fits.
  bool add(chain& to, rule one) {
    for (auto size : {one.addresses.size(), one.ports.size()})
      if (size > 1) {
        ++lists_;
        unpaid_elements_ += size;
      }
    if (full()) return false;
    ++rules_;
    elements_ += std::exchange(unpaid_elements_, 0);
    to.rules.push_back(std::move(one));
    return true;
  }

  address_sets& sets_;
  const namespace_limits& limits_;
  std::set<set_id> used_;
  std::size_t rules_ = 0, lists_ = 0, elements_ = 0, unpaid_elements_ = 0;
};

void planner::add_pod(layout& out, const ip_address& address, const api::object& pod, namespace_writer& writer) {
  auto& chains = out.pods[address];
  auto at = policies_.lower_bound({std::string(pod.ns()), ""});
  for (; at != policies_.end() && at->first.ns == pod.ns(); ++at) {
    auto& [meaning, ids] = at->second;
    if (!meaning.pods.matches(pod.labels())) continue;
    for (auto way : directions) {
      const auto& rules = meaning.rules[way];
      if (!rules) continue;
      // A pod always gets its first chain, because that isolates it.
      if (!chains[way].empty() && !writer.add_jump()) {
        limited_.insert(at->first);
        continue;
      }
      chains[way].push_back(ids[way]);
      auto [entry, fresh] = out.chains.try_emplace(ids[way], chain{way, {}});
      if (fresh && !writer.add_rules(entry->second, *rules)) limited_.insert(at->first);
    }
  }
}

layout planner::lay_out() {
  layout out;
  for (auto& [key, known] : policies_)
    for (auto way : directions)
      if (known.meaning.rules[way]) out.closed[way] = true;
  std::map<ip_address, api::object_ptr> holders;
  if (!out.idle())
    for (auto& pod : sets_.own_pods())
      for (const auto& address : addresses_of(*pod))
        if (auto& holder = holders[address]; !holder || took_over(*pod, *holder)) holder = pod;
  limited_.clear();
  std::map<std::string_view, namespace_writer> writers;
  for (auto& [address, pod] : holders)
    add_pod(out, address, *pod, writers.try_emplace(pod->ns(), sets_, limits_).first->second);
  out.sets = sets_.keep_used();
  elements_laid_out_ = sets_.elements();
  return out;
}

change planner::take(bool anew) {
  change out;
  if (!anew) out.before = taken_;
  // Sets grow and shrink with the cluster's pods, so a namespace may have crossed its limit.
  const auto elements = sets_.elements(), drift = limits_.elements / 10;
  if (stale_ || elements > elements_laid_out_ + drift || elements + drift < elements_laid_out_) {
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
