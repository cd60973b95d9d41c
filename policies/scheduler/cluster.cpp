#include "policies/scheduler/cluster.hpp"
#include <algorithm>

namespace troupe::policies::scheduling {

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
