#include "policies/proxy/network_policy/address_sets.hpp"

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

} // namespace troupe::policies::network_policy
