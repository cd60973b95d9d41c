#include "policies/controller_manager/volume/volume_attachment.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/volume/persistent_volume.hpp"
#include "policies/controller_manager/volume/storage_protection.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::policies::controllers {

namespace {

constexpr api::duration unmount_limit = std::chrono::minutes(6); // As kube-controller-manager waits.

storagev1::volume_attachment_spec spec_of(storagev1::volume_attachment attachment) { return attachment.spec(); }
api::string_list volumes_in_use(corev1::node node) { return node.status().volumes_in_use(); }

/// The nodes with pods that use the claim, each with one of them. A pod that is not terminating is preferred.
std::map<std::string, api::object_ptr, std::less<>> users_of(const attachment_view& view, const api::object& volume) {
  std::map<std::string, api::object_ptr, std::less<>> out;
  const auto reference = corev1::persistent_volume(volume).spec().claim_ref();
  api::object_key claim{std::string(reference.ns()), std::string(reference.name())};
  auto known = view.claims.find(claim);
  if (!known || corev1::persistent_volume_claim(*known).spec().volume_name() != volume.name()) return out;
  for_each_in(view.pods, claim.ns, [&](const api::object_ptr& pod) {
    auto node = corev1::pod(*pod).spec().node_name();
    if (node.empty() || api::is_terminal(*pod)) return;
    if (const auto found = out.find(node); found != out.end() && !found->second->deleting()) return;
    auto used = claims_of(*pod);
    if (std::ranges::find(used, claim) != used.end() && view.nodes.find({"", std::string(node)}))
      out.insert_or_assign(std::string(node), pod);
  });
  return out;
}

/// By what name nodes know the volume. Of one whose object is gone only the hash in the attachment's name is left.
std::string name_on_nodes(const attachment_view& view, const api::object* volume, const api::object_key& key) {
  if (volume) return volumes::unique_name(*volume);
  for (auto& each : view.attachments) {
    if (spec_of(*each).source().persistent_volume_name() != key.name) continue;
    auto driver = spec_of(*each).attacher(), at = spec_of(*each).node_name();
    auto node = view.nodes.find({"", std::string(at)});
    if (!node) continue;
    auto prefix = volumes::unique_name(driver, "");
    for (const auto name : volumes_in_use(*node))
      if (name.starts_with(prefix) && volumes::attachment_name(name.substr(prefix.size()), driver, at) == each->name())
        return std::string(name);
  }
  return {};
}

/// Writes to the nodes where the volume is attached now.
batch tell_nodes(const api::object_table& nodes, const std::string& name, const std::set<std::string_view>& attached) {
  batch out;
  for (auto& node : nodes) {
    bool wanted = attached.contains(node->name());
    if (name.empty() || volumes::lists_attached(*node, name) == wanted) continue;
    auto body = editable(*node);
    const auto status = corev1::node_editor(body).status();
    status.clear_volumes_attached();
    for (const auto each : corev1::node(*node).status().volumes_attached())
      if (each.name() != name) status.add_to_volumes_attached(each);
    if (wanted) status.add_to_volumes_attached().set_name(name).set_device_path("");
    out.push_back(update({"", "nodes"}, std::move(body), "status"));
  }
  return out;
}

/// How long the volume must stay with the node, which may have it mounted; none: it may go. Its own word would change
/// the answer where there is no limit.
std::optional<api::duration> must_stay(const api::object_ptr& node, const std::string& volume, api::time_point now) {
  if (!node || is_out_of_service(*node) || !volumes_in_use(*node).contains(volume)) return {};
  if (is_node_ready(node)) return api::duration::max();
  auto since = api::find_condition(corev1::node(*node).status().conditions(), "Ready").last_transition_time();
  auto left = since ? *since + unmount_limit - now : api::duration{};
  return left > api::duration{} ? std::optional(left) : std::nullopt;
}

bool for_one_node(corev1::persistent_volume volume) {
  const auto modes = volume.spec().access_modes();
  return !modes.empty() && !modes.contains("ReadWriteMany") && !modes.contains("ReadOnlyMany");
}

step attach(const api::object& volume, std::string_view node) {
  auto driver = volumes::driver_of(volume);
  auto name = volumes::attachment_name(corev1::persistent_volume(volume).spec().csi().volume_handle(), driver, node);
  json::object spec{{"attacher", driver}, {"nodeName", node}, {"source", {{"persistentVolumeName", volume.name()}}}};
  auto s = create(volumes::attachments_type, {{"apiVersion", "storage.k8s.io/v1"},
                                              {"kind", "VolumeAttachment"},
                                              {"metadata", {{"name", name}}},
                                              {"spec", std::move(spec)}});
  s.exists_is_success = true;
  return s;
}

} // namespace

plan plan_volume_attachments(const attachment_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto volume = view.volumes.find(key);
  std::map<std::string, api::object_ptr, std::less<>> wanted;
  if (volume && volumes::has_driver(*volume)) {
    auto driver = view.drivers.find({"", std::string(volumes::driver_of(*volume))});
    if (volumes::rules_of(driver.get()).attach) wanted = users_of(view, *volume);
  }
  bool elsewhere = false;
  batch steps;
  auto name = !volume || volumes::has_driver(*volume) ? name_on_nodes(view, volume.get(), key) : std::string();
  std::set<std::string_view> attached;
  for (auto& each : view.attachments) {
    if (spec_of(*each).source().persistent_volume_name() != key.name) continue;
    if (!volumes::is_attachment_name(each->name())) continue; // What others have made is theirs to remove.
    elsewhere = true;
    auto at = spec_of(*each).node_name();
    bool stays = wanted.erase(std::string(at)) > 0; // One on its way out is made anew when it is gone.
    if (each->deleting()) continue;
    if (auto limit = stays ? std::nullopt : must_stay(view.nodes.find({"", std::string(at)}), name, now)) {
      stays = true;
      if (*limit != api::duration::max()) out.look_again_after(*limit);
    }
    if (!stays) {
      steps.push_back(remove(volumes::attachments_type, *each));
      out.reason = fmt::format("no pod uses it on {}", at);
    } else if (storagev1::volume_attachment(*each).status().attached()) {
      attached.insert(at);
    }
  }
  // First, and only if the node is still as it was seen: a kubelet says that it uses a volume before it looks whether
  // it is listed, so that one of the two notices the other.
  out.then(tell_nodes(view.nodes, name, attached));
  for (auto& [node, pod] : wanted) {
    // To fail over, Longhorn deletes the attachment of such a pod, and force-deletes the pod once it finds none.
    if (pod->deleting() && !is_node_ready(view.nodes.find({"", node}))) continue;
    if (elsewhere && for_one_node(*volume)) {
      out.events.push_back({pod, true, "FailedAttachVolume",
                            fmt::format("Multi-Attach error for volume \"{}\" Volume is already exclusively attached "
                                        "to one node and can't be attached to another",
                                        key.name)});
      continue;
    }
    elsewhere = true;
    steps.push_back(attach(*volume, node));
    out.reason = fmt::format("a pod uses it on {}", node);
  }
  out.then(std::move(steps));
  return out;
}

bool frees_volumes(const api::object_ptr& before, const api::object_ptr& after) {
  if (!before || !after) return true;
  return volumes_in_use(*before).document() != volumes_in_use(*after).document() ||
         is_node_ready(before) != is_node_ready(after) || is_out_of_service(*before) != is_out_of_service(*after);
}

} // namespace troupe::policies::controllers
