#include "policies/scheduler/cluster.hpp"
#include "policies/api/views/policy_v1.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::scheduling {

void disruption_budgets::put(const api::object& object) {
  const policyv1::pod_disruption_budget pdb = object;
  budget b{api::label_selector::from(pdb.spec().selector()).value_or(api::label_selector::nothing()),
           pdb.status().disruptions_allowed()};
  for (const auto& [pod, time] : pdb.status().disrupted_pods())
    b.leaving.emplace(pod);
  all_.insert_or_assign(object.key(), std::move(b));
}

std::size_t disruption_budgets::violated_first(std::vector<pod_ptr>& victims) const {
  if (all_.empty()) return 0;
  std::map<const budget*, std::int64_t> left;
  std::set<const pod_info*> violated;
  for (auto& victim : victims)
    for (auto at = all_.lower_bound({victim->key.ns, ""}); at != all_.end() && at->first.ns == victim->key.ns; ++at) {
      auto& b = at->second;
      if (b.leaving.contains(victim->key.name) || !b.selector.matches(victim->object->labels())) continue;
      if (--left.try_emplace(&b, b.allowed).first->second < 0) violated.insert(victim.get());
    }
  std::ranges::stable_partition(victims, [&](auto& v) { return violated.contains(v.get()); });
  return violated.size();
}

void count_pod(pods_by_node& to, std::size_t slot, std::int32_t by) {
  if (to.size() <= slot) to.resize(slot + 1);
  to[slot] += by;
}

const pods_by_node& pod_counts::of(std::string_view name, const cluster& all, const std::function<test()>& make) const {
  auto found = kinds_.find(name);
  if (found == kinds_.end()) {
    if (kinds_.size() >= kinds_max) forget_old();
    found = kinds_.emplace(name, kind{make(), {}, 0}).first;
    for (auto& [key, pod] : all.pods())
      if (found->second.counts(*pod, all)) count_pod(found->second.pods, all.slot_of(pod->node_name), 1);
  }
  found->second.asked = ++questions_;
  return found->second.pods;
}

/// The older half.
void pod_counts::forget_old() const {
  std::vector<std::uint64_t> ages;
  ages.reserve(kinds_.size());
  for (auto& [name, k] : kinds_)
    ages.push_back(k.asked);
  auto middle = ages.begin() + static_cast<std::ptrdiff_t>(ages.size() / 2);
  std::nth_element(ages.begin(), middle, ages.end());
  std::erase_if(kinds_, [oldest = *middle](auto& k) { return k.second.asked < oldest; });
}

void pod_counts::change(const pod_info& pod, std::size_t slot, const cluster& all, std::int32_t by) {
  for (auto& [name, k] : kinds_)
    if (k.counts(pod, all)) count_pod(k.pods, slot, by);
}

std::int32_t replica_counts::pods_at(const by_slot& replicas, std::size_t slot) {
  const auto at = std::ranges::lower_bound(replicas, slot, {}, &on_node::slot);
  return at != replicas.end() && at->slot == slot ? at->pods : 0;
}

void replica_counts::change(const pod_info& pod, std::size_t slot, std::int32_t by) {
  if (pod.replicas_of.empty() || pod.deleting) return;
  auto& replicas = owners_[pod.replicas_of];
  auto at = std::ranges::lower_bound(replicas, slot, {}, &on_node::slot);
  if (at == replicas.end() || at->slot != slot) at = replicas.insert(at, on_node{static_cast<std::uint32_t>(slot), 0});
  at->pods += by;
  if (at->pods == 0) replicas.erase(at);
  if (replicas.empty()) owners_.erase(pod.replicas_of);
}

const replica_counts::by_slot& replica_counts::of(const std::string& owner) const {
  static const by_slot none;
  const auto found = owners_.find(owner);
  return found == owners_.end() ? none : found->second;
}

void held_rules::change(const pod_info& pod, std::size_t slot, std::int32_t by) {
  if (!pod.neighbours) return;
  auto each = [&](rules& held, const neighbour_term& term) {
    auto name = fmt::format("{} {} {}", term.weight, term.topology_key, term.whom);
    auto [at, fresh] = held.try_emplace(std::move(name));
    if (fresh) at->second.term = term;
    count_pod(at->second.holders, slot, by);
    at->second.total += by;
    if (at->second.total == 0) held.erase(at);
  };
  for (auto& t : pod.neighbours->near)
    each(near_, t);
  for (auto& t : pod.neighbours->apart)
    each(apart_, t);
  for (auto& t : pod.neighbours->preferred)
    each(preferred_, t);
}

void domain_counts::add(const pods_by_node& pods, std::int64_t times) {
  auto end = std::min(pods.size(), where->domains.size());
  for (std::size_t slot = 0; slot < end; ++slot)
    if (pods[slot] != 0) add_at(slot, pods[slot] * times);
}

void domain_counts::add_at(std::size_t slot, std::int64_t amount) {
  if (auto domain = where->of(slot); domain != topology::none) counts[static_cast<std::size_t>(domain)] += amount;
}

std::int64_t domain_counts::at(std::size_t slot) const noexcept {
  auto domain = where->of(slot);
  return domain == topology::none ? 0 : counts[static_cast<std::size_t>(domain)];
}

namespace {

bool same_rules(const pod_info& a, const pod_info& b) {
  if (!a.neighbours || !b.neighbours) return a.neighbours == b.neighbours;
  return text::equal_json(corev1::pod_spec(a.object->spec()).affinity().document(),
                          corev1::pod_spec(b.object->spec()).affinity().document());
}

/// A new version of a pod that differs only in what nobody counts it by, as most do.
bool counts_the_same(const pod_info& a, const pod_info& b) {
  return a.uid == b.uid && a.node_name == b.node_name && a.deleting == b.deleting && a.replicas_of == b.replicas_of &&
         text::equal_json(a.object->labels(), b.object->labels()) && same_rules(a, b);
}

} // namespace

node_info& cluster::node_of(const std::string& name) {
  if (const auto found = nodes_.find(name); found != nodes_.end()) return *found->second;
  const auto slot = free_slots_.empty() ? slots_.size() : free_slots_.extract(free_slots_.begin()).value();
  auto node = std::make_unique<node_info>(name, slot);
  slots_.resize(std::max(slots_.size(), slot + 1));
  slots_[slot] = node.get();
  const std::string_view key = node->name();
  return *nodes_.emplace(key, std::move(node)).first->second;
}

void cluster::count_images(const node_info& node, int by) {
  for (auto& [image, size] : node.images()) {
    auto& count = image_nodes_[image];
    if (by > 0)
      ++count;
    else if (--count == 0)
      image_nodes_.erase(image);
  }
}

void cluster::drop_if_unused(const std::string& name) {
  auto found = nodes_.find(name);
  if (found == nodes_.end() || found->second->object() || !found->second->pods().empty()) return;
  slots_[found->second->slot()] = nullptr;
  free_slots_.insert(found->second->slot());
  nodes_.erase(found);
}

void cluster::put_node(const api::object_ptr& node) {
  auto& n = node_of(std::string(node->name()));
  bool was = n.object() != nullptr;
  auto zone = n.zone();
  if (!was || !text::equal_json(n.object()->labels(), node->labels())) topologies_.clear();
  if (was) count_images(n, -1);
  n.set_object(node);
  count_images(n, 1);
  present_ += !was;
  order_stale_ |= !was || zone != n.zone();
}

void cluster::erase_node(std::string_view name) {
  auto found = nodes_.find(name);
  if (found == nodes_.end() || !found->second->object()) return;
  count_images(*found->second, -1);
  found->second->clear_object();
  topologies_.clear();
  --present_;
  order_stale_ = true;
  drop_if_unused(std::string(name));
}

void cluster::count(const pod_info& pod, std::int32_t by) {
  auto slot = slot_of(pod.node_name);
  counts_.change(pod, slot, *this, by);
  replicas_.change(pod, slot, by);
  rules_.change(pod, slot, by);
}

void cluster::put_pod(const pod_ptr& pod) {
  auto& known = pods_[pod->key];
  bool counted = known && counts_the_same(*known, *pod);
  if (known) {
    if (!counted) count(*known, -1);
    node_of(known->node_name).remove(*known);
    if (known->node_name != pod->node_name) drop_if_unused(known->node_name);
  }
  known = pod;
  node_of(pod->node_name).add(pod);
  if (!counted) count(*pod, 1);
}

pod_ptr cluster::erase_pod(const api::object_key& key) {
  auto found = pods_.find(key);
  if (found == pods_.end()) return nullptr;
  auto pod = std::move(found->second);
  pods_.erase(found);
  count(*pod, -1);
  node_of(pod->node_name).remove(*pod);
  drop_if_unused(pod->node_name);
  return pod;
}

const node_info* cluster::find(std::string_view name) const {
  auto found = nodes_.find(name);
  return found == nodes_.end() || !found->second->object() ? nullptr : found->second.get();
}

pod_ptr cluster::find_pod(const api::object_key& key) const {
  auto found = pods_.find(key);
  return found == pods_.end() ? nullptr : found->second;
}

const cluster::nodes& cluster::order() const {
  if (!order_stale_) return order_;
  std::map<std::string_view, nodes> zones;
  for (auto& [name, node] : nodes_)
    if (node->object()) zones[node->zone()].push_back(node.get());
  for (auto& [zone, list] : zones)
    std::ranges::sort(list, {}, &node_info::name);
  order_.clear();
  for (std::size_t i = 0; order_.size() < present_; ++i)
    for (auto& [zone, list] : zones)
      if (i < list.size()) order_.push_back(list[i]);
  order_stale_ = false;
  return order_;
}

const topology& cluster::topology_of(const std::string& label) const {
  auto [at, fresh] = topologies_.try_emplace(label);
  auto& out = at->second;
  if (!fresh) return out;
  std::unordered_map<std::string_view, std::int32_t> numbers;
  out.domains.assign(slots_.size(), topology::none);
  for (auto* node : order()) {
    const auto value = api::string_map(node->object()->labels()).find(label);
    if (!value) continue;
    const auto [domain, is_new] = numbers.try_emplace(*value, static_cast<std::int32_t>(numbers.size()));
    out.domains[node->slot()] = domain->second;
    out.one_node_each = out.one_node_each && is_new;
  }
  out.size = static_cast<std::int32_t>(numbers.size());
  return out;
}

void cluster::put_namespace(const api::object_ptr& ns) {
  auto& known = namespaces_[std::string(ns->name())];
  if (known ? !text::equal_json(known->labels(), ns->labels()) : !ns->labels().empty()) counts_.forget();
  known = ns;
}

void cluster::erase_namespace(const std::string& name) {
  if (namespaces_.erase(name) > 0) counts_.forget();
}

const api::json::object& cluster::namespace_labels(const std::string& name) const {
  static const api::json::object none;
  auto found = namespaces_.find(name);
  return found == namespaces_.end() ? none : found->second->labels();
}

std::size_t cluster::nodes_with_image(std::string_view image) const {
  auto found = image_nodes_.find(image);
  return found == image_nodes_.end() ? 0 : found->second;
}

void cluster::nominate(const pod_ptr& pod, std::string node) { nominated_[pod->key] = {pod, std::move(node)}; }

void cluster::withdraw(const api::object_key& key) { nominated_.erase(key); }

std::vector<pod_ptr> cluster::nominated_to(std::string_view node, const pod_info& beside) const {
  std::vector<pod_ptr> out;
  for (auto& [key, entry] : nominated_)
    if (entry.second == node && entry.first->priority >= beside.priority && key != beside.key)
      out.push_back(entry.first);
  return out;
}

std::vector<pod_ptr> cluster::outranked_on(std::string_view node, std::int64_t priority) const {
  std::vector<pod_ptr> out;
  for (auto& [key, entry] : nominated_)
    if (entry.second == node && entry.first->priority < priority) out.push_back(entry.first);
  return out;
}

} // namespace troupe::policies::scheduling
