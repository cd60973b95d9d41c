#include "policies/cluster/join/key_rotation.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::joining {

namespace {

using cluster::component;
using cluster::node_record;

template <class Predicate> std::string names_where(const std::vector<node_record>& nodes, Predicate matches) {
  std::vector<std::string> names;
  for (const auto& node : nodes)
    if (!node.removed && matches(node)) names.push_back(node.name);
  return fmt::format("{}", fmt::join(names, ", "));
}

api::result<void> check_rotation_support(const std::vector<node_record>& nodes) {
  const auto older = names_where(nodes, [](const node_record& node) { return !node.keys; });
  if (older.empty()) return {};
  return api::failure(api::bad_request("these nodes run a release without key rotation; upgrade them first: " + older));
}

} // namespace

const rotation_step* find_step(std::string_view name) {
  const auto* found = std::ranges::find(rotation_steps, name, &rotation_step::name);
  return found == rotation_steps.end() ? nullptr : found;
}

const rotation_step* step_after(std::string_view name) {
  const auto* step = find_step(name);
  return step == nullptr || step == &rotation_steps.back() || step[1].key != step->key ? nullptr : step + 1;
}

std::string_view key_name(key_kind key) {
  if (key == key_kind::authority) return "ca";
  return key == key_kind::service_account ? "service-account-key" : "encryption-key";
}

key_rollout rollout_of(const std::vector<node_record>& nodes) {
  key_rollout out;
  for (const auto& node : nodes) {
    if (!node.has(component::apiserver) || !node.keys) continue;
    if (node.keys->running.number > out.version.number) out.version = node.keys->running;
    if (node.keys->creates && node.keys->wanted.number > out.version.number) out.version = node.keys->wanted;
  }
  const auto* step = find_step(out.version.step);
  if (step == nullptr) return out;
  for (const auto& node : nodes) {
    const bool affected = !node.removed && (step->affects_all_nodes || node.has(component::apiserver));
    if (affected && (!node.keys || node.keys->running.number < out.version.number)) out.pending.push_back(node);
  }
  // API servers come first, because they issue the certificates and tokens of the other nodes.
  std::ranges::stable_sort(out.pending, {}, [](const node_record& node) {
    return std::pair(!node.has(component::apiserver), !node.control_plane);
  });
  return out;
}

api::result<node_record> begin_step(const std::vector<node_record>& nodes, std::uint64_t creator,
                                    const rotation_step& step, std::int64_t now_seconds) {
  if (const auto supported = check_rotation_support(nodes); !supported) return api::failure(supported.error());
  const auto rollout = rollout_of(nodes);
  const auto* previous = find_step(rollout.version.step);
  const auto* due = step_after(rollout.version.step);
  if (previous != nullptr && (!rollout.pending.empty() || (due != nullptr && due != &step)))
    return api::failure(api::bad_request(
        fmt::format("another rotation is in progress; finish it with 'troupe rotate {}'", key_name(previous->key))));
  if (due == nullptr && step.action != key_action::add)
    return api::failure(api::bad_request(fmt::format("no rotation is waiting for the step {}", step.name)));
  const auto found = std::ranges::find(nodes, creator, &node_record::id);
  if (found == nodes.end() || !found->has(component::apiserver))
    return api::failure(api::service_unavailable("this node is not recorded as an API server host"));
  auto record = *found;
  // The time keeps version numbers unique after the restore of an older backup.
  record.keys = {rollout.version, {std::max(rollout.version.number + 1, now_seconds), std::string(step.name)}, true};
  return record;
}

api::result<std::vector<node_record>> next_restarts(const std::vector<node_record>& nodes,
                                                    const std::set<std::uint64_t>& reachable) {
  auto [version, pending] = rollout_of(nodes);
  if (const auto supported = check_rotation_support(pending); !supported) return api::failure(supported.error());
  const auto is_restarting = [&version = version](const node_record& node) {
    return node.keys && node.keys->wanted == version;
  };
  constexpr std::size_t batches = 10;
  const bool control_plane = !pending.empty() && pending.front().control_plane;
  const auto at_once = control_plane ? 1 : std::max<std::size_t>(1, nodes.size() / batches);
  const auto restarting = std::erase_if(pending, is_restarting);
  pending.resize(std::min(pending.size(), at_once - std::min(at_once, restarting)));
  if (control_plane && !pending.empty())
    if (const auto present = check_store_members(nodes, reachable); !present) return api::failure(present.error());
  for (auto& node : pending)
    node.keys = {node.keys.value_or(cluster::key_status{}).running, version, false};
  return pending;
}

api::result<void> check_store_members(const std::vector<node_record>& nodes, const std::set<std::uint64_t>& reachable) {
  const auto missing = names_where(
      nodes, [&](const node_record& node) { return node.has(component::store) && !reachable.contains(node.id); });
  if (missing.empty()) return {};
  return api::failure(api::service_unavailable("these members of the store are unreachable: " + missing));
}

} // namespace troupe::policies::joining
