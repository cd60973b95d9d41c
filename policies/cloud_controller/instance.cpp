#include "policies/cloud_controller/instance.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>

namespace troupe::policies::cloud {

bool has_taint(const api::object& node, std::string_view key) noexcept {
  auto* taints = api::array_at(node.spec(), {"taints"});
  return taints && std::ranges::any_of(*taints, [key](auto& each) { return api::string_at(each, {"key"}) == key; });
}

bool is_ready(const api::object& node) noexcept {
  auto* ready = controllers::condition(node.status(), "Ready");
  return ready && api::string_at(*ready, {"status"}) == "True";
}

std::string_view internal_address(const api::object& node) noexcept {
  if (auto* addresses = api::array_at(node.status(), {"addresses"}))
    for (auto& each : *addresses)
      if (api::string_at(each, {"type"}) == "InternalIP") return api::string_at(each, {"address"});
  return {};
}

json::object patch_of(const api::object& object) {
  json::object out;
  api::set_at(out, {"metadata", "resourceVersion"},
              json::value(api::string_at(object.metadata(), {"resourceVersion"})));
  return out;
}

bool has_instance(const api::object& node) noexcept {
  return has_taint(node, uninitialized_taint) || !api::string_at(node.spec(), {"providerID"}).empty();
}

bool instance_concerned(const api::object& before, const api::object& after) noexcept {
  return has_instance(after) && (!has_instance(before) || before.uid() != after.uid() ||
                                 is_ready(before) != is_ready(after) || has_taint(after, uninitialized_taint));
}

namespace {

/// The kubelet reports these: other nodes reach it by them.
bool is_of_kubelet(const json::value& address) {
  auto type = api::string_at(address, {"type"});
  return type == "InternalIP" || type == "Hostname";
}

/// All addresses of the node with those of the instance; nothing if it has exactly these, in whatever order.
std::optional<json::array> changed_addresses(const api::object& node, const json::object& instance) {
  json::array out, of_cloud;
  auto *present = api::array_at(node.status(), {"addresses"}), *told = api::array_at(instance, {"addresses"});
  if (!told) return std::nullopt;
  if (present)
    for (auto& each : *present)
      (is_of_kubelet(each) ? out : of_cloud).push_back(each);
  const auto kept = out.size();
  bool same = true;
  for (auto& each : *told) {
    const json::value address =
        json::object{{"type", api::string_at(each, {"type"})}, {"address", api::string_at(each, {"address"})}};
    if (is_of_kubelet(each) || api::string_at(each, {"type"}).empty() || api::string_at(each, {"address"}).empty() ||
        std::ranges::find(out, address) != out.end())
      continue;
    same = same && std::ranges::find(of_cloud, address) != of_cloud.end();
    out.push_back(address);
  }
  if (same && out.size() - kept == of_cloud.size()) return std::nullopt;
  return out;
}

void initialize(json::object& patch, const api::object& node, const json::object& instance) {
  if (api::string_at(node.spec(), {"providerID"}).empty())
    api::set_at(patch, {"spec", "providerID"}, json::value(api::string_at(instance, {"providerID"})));
  for (auto [member, label] : {std::pair("type", "node.kubernetes.io/instance-type"),
                               {"type", "beta.kubernetes.io/instance-type"},
                               {"region", "topology.kubernetes.io/region"},
                               {"region", "failure-domain.beta.kubernetes.io/region"},
                               {"zone", "topology.kubernetes.io/zone"},
                               {"zone", "failure-domain.beta.kubernetes.io/zone"}})
    if (auto value = api::string_at(instance, {member}); !value.empty())
      api::set_at(patch, {"metadata", "labels", label}, json::value(value));
}

} // namespace

node_step next_node_step(const api::object& node, const json::object& instance) {
  using kind = node_step::kind;
  const bool fresh = has_taint(node, uninitialized_taint);
  if (!api::bool_at(instance, {"exists"}, true)) {
    // Clouds list new instances late, and a node that reports is there whatever its cloud says.
    if (api::string_at(node.spec(), {"providerID"}).empty() || is_ready(node)) return {fresh ? kind::wait : kind::none};
    return {kind::remove};
  }
  auto patch = patch_of(node);
  if (auto addresses = changed_addresses(node, instance)) {
    api::set_at(patch, {"status", "addresses"}, std::move(*addresses));
    return {kind::patch_status, std::move(patch)};
  }
  const bool off = !is_ready(node) && api::bool_at(instance, {"shutdown"});
  if (!fresh && off == has_taint(node, shutdown_taint)) return {};
  if (fresh) initialize(patch, node, instance);
  json::array taints;
  if (auto* present = api::array_at(node.spec(), {"taints"}))
    for (auto& each : *present)
      if (auto key = api::string_at(each, {"key"}); key != uninitialized_taint && key != shutdown_taint)
        taints.push_back(each);
  if (off) taints.push_back(json::object{{"key", shutdown_taint}, {"effect", "NoSchedule"}});
  api::set_at(patch, {"spec", "taints"}, taints.empty() ? json::value() : json::value(taints));
  return {kind::patch, std::move(patch)};
}

} // namespace troupe::policies::cloud
