#include "policies/scheduler/interface/node_info.hpp"
#include "policies/api/node_features.hpp"
#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace troupe::policies::scheduling {

namespace {

/// The order of `node_info::ports_`.
bool port_order(const host_port& a, const host_port& b) {
  return std::tie(a.port, a.protocol, a.ip) < std::tie(b.port, b.protocol, b.ip);
}

std::string zone_of(api::string_map labels) {
  auto region = labels["topology.kubernetes.io/region"];
  auto zone = labels["topology.kubernetes.io/zone"];
  if (region.empty() && zone.empty()) return {};
  return std::string(region) + ":" + std::string(zone);
}

} // namespace

void node_info::set_object(const api::object_ptr& node) {
  object_ = node;
  zone_ = zone_of(node->labels());
  const corev1::node_spec spec = node->spec();
  const corev1::node_status status = node->status();
  unschedulable_ = spec.unschedulable();
  allocatable_ = resource_amounts::from_list(status.allocatable());
  taints_.clear();
  for (const auto t : spec.taints())
    taints_.push_back({std::string(t.key()), std::string(t.value()), std::string(t.effect())});
  images_.clear();
  for (const auto image : status.images())
    for (const auto name : image.names())
      images_[std::string(name)] = image.size_bytes();
}

void node_info::clear_object() {
  object_ = nullptr;
  zone_.clear();
  taints_.clear();
  images_.clear();
  allocatable_ = {};
  unschedulable_ = false;
}

void node_info::add(const pod_ptr& pod) {
  if (!pods_.emplace(pod->key, pod).second) return;
  requested_.add(pod->requests);
  scored_requested_.add(pod->scored_requests);
  ports_.insert(ports_.end(), pod->ports.begin(), pod->ports.end());
  if (!pod->ports.empty()) std::ranges::sort(ports_, port_order);
}

void node_info::remove(const pod_info& pod) {
  auto found = pods_.find(pod.key);
  if (found == pods_.end()) return;
  auto& known = *found->second; // The sums hold what was added, not what the caller has now.
  requested_.subtract(known.requests);
  scored_requested_.subtract(known.scored_requests);
  if (!known.ports.empty()) {
    auto gone = known.ports;
    std::ranges::sort(gone, port_order);
    const auto all = std::exchange(ports_, {});
    std::ranges::set_difference(all, gone, std::back_inserter(ports_), port_order);
  }
  pods_.erase(found);
}

bool node_info::port_taken(const host_port& p) const noexcept {
  const auto same_number = std::ranges::equal_range(ports_, p.port, {}, &host_port::port);
  return std::ranges::any_of(same_number, [&](auto& x) { return x.conflicts(p); });
}

bool node_info::offers_the_same(const node_info& o) const {
  return !object_ == !o.object_ && unschedulable_ == o.unschedulable_ && taints_ == o.taints_ &&
         allocatable_ == o.allocatable_ &&
         (!object_ || (text::equal_json(object_->labels(), o.object_->labels()) &&
             api::have_same_features(*object_, *o.object_)));
}

bool node_affinity::matches(const pod_info& pod, std::string_view node_name, api::string_map node_labels) {
  if (pod.node_selector && !pod.node_selector->matches(node_labels)) return false;
  const auto matches_node = [&](const node_term& term) { return term.matches(node_name, node_labels.document()); };
  return !pod.required || std::ranges::any_of(*pod.required, matches_node);
}

} // namespace troupe::policies::scheduling
