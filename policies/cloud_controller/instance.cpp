#include "policies/cloud_controller/instance.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include <algorithm>

namespace troupe::policies::cloud {

bool has_taint(corev1::node node, std::string_view key) noexcept {
  return std::ranges::any_of(node.spec().taints(), [key](auto taint) { return taint.key() == key; });
}

std::string_view internal_address(corev1::node node) noexcept {
  return node.status().addresses().find_if([](auto each) { return each.type() == "InternalIP"; }).address();
}

json::object patch_of(metav1::object_meta metadata) {
  return {{"metadata", json::object{{"resourceVersion", metadata.resource_version()}}}};
}

bool has_instance(corev1::node node) noexcept {
  return has_taint(node, uninitialized_taint) || !node.spec().provider_id().empty();
}

bool instance_concerned(corev1::node before, corev1::node after) noexcept {
  return has_instance(after) &&
         (!has_instance(before) || before.uid() != after.uid() ||
          api::is_node_ready(before) != api::is_node_ready(after) || has_taint(after, uninitialized_taint));
}

namespace {

/// The kubelet reports these: other nodes reach it by them.
bool is_of_kubelet(corev1::node_address address) {
  return address.type() == "InternalIP" || address.type() == "Hostname";
}

/// All addresses of the node with those of the instance; nothing if it has exactly these, in whatever order.
std::optional<json::array> changed_addresses(corev1::node node, const json::object& instance) {
  json::array out, of_cloud;
  auto* told = api::array_at(instance, {"addresses"});
  if (!told) return std::nullopt;
  for (const auto each : node.status().addresses())
    (is_of_kubelet(each) ? out : of_cloud).push_back(each.document());
  const auto kept = out.size();
  bool same = true;
  for (const auto each : api::list_view<corev1::node_address>(*told)) {
    const json::value address = json::object{{"type", each.type()}, {"address", each.address()}};
    if (is_of_kubelet(each) || each.type().empty() || each.address().empty() ||
        std::ranges::find(out, address) != out.end())
      continue;
    same = same && std::ranges::find(of_cloud, address) != of_cloud.end();
    out.push_back(address);
  }
  if (same && out.size() - kept == of_cloud.size()) return std::nullopt;
  return out;
}

void initialize(corev1::node_editor patch, corev1::node node, const json::object& instance) {
  if (node.spec().provider_id().empty()) patch.spec().set_provider_id(api::string_at(instance, {"providerID"}));
  for (auto [member, label] : {std::pair("type", "node.kubernetes.io/instance-type"),
                               {"type", "beta.kubernetes.io/instance-type"},
                               {"region", "topology.kubernetes.io/region"},
                               {"region", "failure-domain.beta.kubernetes.io/region"},
                               {"zone", "topology.kubernetes.io/zone"},
                               {"zone", "failure-domain.beta.kubernetes.io/zone"}})
    if (auto value = api::string_at(instance, {member}); !value.empty()) patch.metadata().set_in_labels(label, value);
}

} // namespace

node_step next_node_step(corev1::node node, const json::object& instance) {
  using kind = node_step::kind;
  const bool fresh = has_taint(node, uninitialized_taint);
  if (!api::bool_at(instance, {"exists"}, true)) {
    // Clouds list new instances late, and a node that reports is there whatever its cloud says.
    if (node.spec().provider_id().empty() || api::is_node_ready(node)) return {fresh ? kind::wait : kind::none};
    return {kind::remove};
  }
  auto patch = patch_of(node.metadata());
  if (auto addresses = changed_addresses(node, instance)) {
    corev1::node_editor(patch).status().set_addresses(*addresses);
    return {kind::patch_status, std::move(patch)};
  }
  const bool off = !api::is_node_ready(node) && api::bool_at(instance, {"shutdown"});
  if (!fresh && off == has_taint(node, shutdown_taint)) return {};
  if (fresh) initialize(corev1::node_editor(patch), node, instance);
  json::array taints;
  for (const auto taint : node.spec().taints())
    if (taint.key() != uninitialized_taint && taint.key() != shutdown_taint) taints.push_back(taint.document());
  if (off) taints.push_back(json::object{{"key", shutdown_taint}, {"effect", "NoSchedule"}});
  api::set_at(patch, {"spec", "taints"}, taints.empty() ? json::value() : json::value(taints));
  return {kind::patch, std::move(patch)};
}

} // namespace troupe::policies::cloud
