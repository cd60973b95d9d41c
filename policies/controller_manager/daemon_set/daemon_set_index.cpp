#include "policies/controller_manager/daemon_set/daemon_set_index.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include <algorithm>
#include <iterator>

namespace troupe::policies::controllers {

daemon_nodes::daemon_nodes(api::object_ptr set, api::label_selector selector, std::string hash,
                           const daemon_selection& all)
    : set_(std::move(set)), selector_(std::move(selector)), hash_(std::move(hash)), places_(*set_) {
  for (const auto& node : all.nodes)
    changing_.emplace(node->name());
  for (const auto& pod : all.pods)
    pod_changed(*pod);
}

void daemon_nodes::pod_changed(const api::object& pod) {
  const std::string node(target_node_of(pod));
  pods_by_node_[node].emplace(pod.name());
  node_changed(node);
}

void daemon_nodes::node_changed(const std::string& name) {
  if (!changing_.insert(name).second) return;
  for (auto* state : {&missing_, &outdated_, &starting_, &available_})
    state->erase(name);
}

std::vector<api::object_ptr> daemon_nodes::pods_on(const std::string& node, const api::object_table& pods) {
  std::vector<api::object_ptr> out;
  const auto known = pods_by_node_.find(node);
  if (known == pods_by_node_.end()) return out;
  std::erase_if(known->second, [&](const std::string& name) {
    auto pod = pods.find({std::string(set_->ns()), name});
    if (!pod || !controlled_by(*pod, set_->uid()) || target_node_of(*pod) != node) return true;
    out.push_back(std::move(pod));
    return false;
  });
  if (out.empty()) pods_by_node_.erase(known);
  return out;
}

daemon_nodes::names* daemon_nodes::simple_state(const std::vector<api::object_ptr>& pods, api::time_point now) {
  if (pods.empty()) return &missing_;
  const auto& pod = *pods.front();
  if (pods.size() > 1 || !api::is_active(pod)) return nullptr;
  const bool updated = is_updated(*set_, pod, hash_);
  if (is_available(pod, appsv1::daemon_set(*set_).spec().min_ready_seconds(), now))
    return updated ? &available_ : &outdated_;
  return updated && !api::is_pod_ready(pod) ? &starting_ : nullptr;
}

daemon_selection daemon_nodes::select(const api::object_table& nodes, const api::object_table& pods, std::size_t burst,
                                      api::time_point now) {
  daemon_selection out;
  const auto include = [&](api::object_ptr node, std::vector<api::object_ptr> own) {
    if (node) out.nodes.push_back(std::move(node));
    std::ranges::move(own, std::back_inserter(out.pods));
  };
  std::erase_if(changing_, [&](const std::string& name) {
    auto node = nodes.find({"", name});
    auto own = pods_on(name, pods);
    auto* state = node && places_.on(*node).runs ? simple_state(own, now) : nullptr;
    if (state) state->insert(name);
    if (state || own.empty()) return true;
    include(std::move(node), std::move(own));
    return false;
  });
  // A pass acts on nodes in the order of their names, so it cannot reach the remaining ones.
  const auto omit_after = [&](const names& state, std::size_t count) {
    std::size_t included = 0;
    for (auto name = state.begin(); name != state.end() && included < count; ++name, ++included)
      include(nodes.find({"", *name}), pods_on(*name, pods));
    return static_cast<std::int64_t>(state.size() - included);
  };
  const auto width = static_cast<std::size_t>(rollout_width(*set_, std::ssize(nodes)));
  out.omitted.missing = omit_after(missing_, burst);
  out.omitted.outdated = omit_after(outdated_, std::min(burst, width));
  out.omitted.starting = std::ssize(starting_);
  out.omitted.available = std::ssize(available_);
  std::ranges::sort(out.nodes, {}, [](const auto& node) { return node->name(); });
  return out;
}

void daemon_index::remember(daemon_nodes nodes) {
  const auto key = uid_key(nodes.set());
  sets_.insert_or_assign(key, std::move(nodes));
}

void daemon_index::forget(const api::object& set) { sets_.erase(uid_key(set)); }

daemon_nodes* daemon_index::find(const api::object& set) {
  const auto found = sets_.find(uid_key(set));
  return found != sets_.end() && found->second.set().generation() == set.generation() ? &found->second : nullptr;
}

void daemon_index::pod_changed(const api::object* before, const api::object* after) {
  if (sets_.empty()) return;
  for (const auto* pod : {before, after}) {
    const auto found = pod ? sets_.find(controller_uid_key(*pod)) : sets_.end();
    if (found == sets_.end()) continue;
    if (found->second.selector().matches(pod->labels()))
      found->second.pod_changed(*pod);
    else
      sets_.erase(found);
  }
  if (!is_new_orphan(before, after)) return;
  for (auto at = sets_.lower_bound({std::string(after->ns()), {}}); at != sets_.end() && at->first.ns == after->ns();)
    at = at->second.selector().matches(after->labels()) ? sets_.erase(at) : std::next(at);
}

} // namespace troupe::policies::controllers
