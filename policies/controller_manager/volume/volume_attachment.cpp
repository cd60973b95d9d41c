#include "policies/controller_manager/volume/volume_attachment.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/volume/persistent_volume.hpp"
#include "policies/controller_manager/volume/storage_protection.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::policies::controllers {

namespace {

constexpr api::duration unmount_limit = std::chrono::minutes(6); // As kube-controller-manager waits.

std::string_view node_of_attachment(const api::object& a) { return api::string_at(a.spec(), {"nodeName"}); }

/// The nodes with pods that use the claim, each with one of them.
std::map<std::string, api::object_ptr, std::less<>> users_of(const attachment_view& view, const api::object& volume) {
  std::map<std::string, api::object_ptr, std::less<>> out;
  api::object_key claim{std::string(api::string_at(volume.spec(), {"claimRef", "namespace"})),
                        std::string(api::string_at(volume.spec(), {"claimRef", "name"}))};
  auto known = view.claims.find(claim);
  if (!known || api::string_at(known->spec(), {"volumeName"}) != volume.name()) return out;
  for_each_in(view.pods, claim.ns, [&](const api::object_ptr& pod) {
    auto node = api::string_at(pod->spec(), {"nodeName"});
    auto phase = api::string_at(pod->status(), {"phase"});
    if (node.empty() || phase == "Succeeded" || phase == "Failed" || out.contains(node)) return;
    auto used = claims_of(*pod);
    if (std::ranges::find(used, claim) != used.end() && view.nodes.find({"", std::string(node)}))
      out.emplace(node, pod);
  });
  return out;
}

bool out_of_service(const api::object& node) {
  auto* taints = api::array_at(node.spec(), {"taints"});
  return taints && std::ranges::any_of(*taints, [](auto& each) {
           return api::string_at(each, {"key"}) == "node.kubernetes.io/out-of-service";
         });
}

/// By what name nodes know the volume. Of one whose object is gone only the hash in the attachment's name is left.
std::string name_on_nodes(const attachment_view& view, const api::object* volume, const api::object_key& key) {
  if (volume) return volumes::unique_name(*volume);
  for (auto& each : view.attachments) {
    if (api::string_at(each->spec(), {"source", "persistentVolumeName"}) != key.name) continue;
    auto driver = api::string_at(each->spec(), {"attacher"}), at = node_of_attachment(*each);
    auto node = view.nodes.find({"", std::string(at)});
    auto* used = node ? api::array_at(node->status(), {"volumesInUse"}) : nullptr;
    auto prefix = volumes::unique_name(driver, "");
    for (auto& name : used ? *used : json::array()) {
      if (!name.is_string() || !name.get_string().starts_with(prefix)) continue;
      auto handle = std::string_view(name.get_string()).substr(prefix.size());
      if (volumes::attachment_name(handle, driver, at) == each->name()) return std::string(name.get_string());
    }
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
    auto& status = api::ensure_object(body, {"status"});
    auto& list = status["volumesAttached"];
    if (!list.is_array()) list = json::array();
    auto& all = list.get_array();
    if (wanted)
      all.push_back(json::object{{"name", name}, {"devicePath", ""}});
    else
      all.erase(std::ranges::find_if(all, [&](auto& each) { return api::string_at(each, {"name"}) == name; }));
    if (all.empty()) status.erase("volumesAttached");
    out.push_back(update({"", "nodes"}, std::move(body), "status"));
  }
  return out;
}

/// How long the volume must stay with the node, which may have it mounted; none: it may go. Its own word would change
/// the answer where there is no limit.
std::optional<api::duration> must_stay(const api::object_ptr& node, const std::string& volume, api::time_point now) {
  if (!node || out_of_service(*node)) return {};
  auto* used = api::array_at(node->status(), {"volumesInUse"});
  if (!used || std::ranges::find(*used, json::value(volume)) == used->end()) return {};
  if (is_node_ready(node)) return api::duration::max();
  auto* ready = condition(node->status(), "Ready");
  auto since = ready ? api::parse_time(api::string_at(*ready, {"lastTransitionTime"})) : std::nullopt;
  auto left = since ? *since + unmount_limit - now : api::duration{};
  return left > api::duration{} ? std::optional(left) : std::nullopt;
}

bool for_one_node(const api::object& volume) {
  auto* modes = api::array_at(volume.spec(), {"accessModes"});
  return modes && std::ranges::none_of(*modes, [](auto& m) { return m == "ReadWriteMany" || m == "ReadOnlyMany"; });
}

step attach(const api::object& volume, std::string_view node) {
  auto driver = volumes::driver_of(volume);
  auto name = volumes::attachment_name(api::string_at(volume.spec(), {"csi", "volumeHandle"}), driver, node);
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
    if (api::string_at(each->spec(), {"source", "persistentVolumeName"}) != key.name) continue;
    if (!volumes::is_attachment_name(each->name())) continue; // What others have made is theirs to remove.
    elsewhere = true;
    auto at = node_of_attachment(*each);
    bool stays = wanted.erase(std::string(at)) > 0; // One on its way out is made anew when it is gone.
    if (each->deleting()) continue;
    if (auto limit = stays ? std::nullopt : must_stay(view.nodes.find({"", std::string(at)}), name, now)) {
      stays = true;
      if (*limit != api::duration::max()) out.look_again_after(*limit);
    }
    if (!stays) {
      steps.push_back(remove(volumes::attachments_type, *each));
      out.reason = fmt::format("no pod uses it on {}", at);
    } else if (api::bool_at(each->status(), {"attached"})) {
      attached.insert(at);
    }
  }
  // First, and only if the node is still as it was seen: a kubelet says that it uses a volume before it looks whether
  // it is listed, so that one of the two notices the other.
  out.then(tell_nodes(view.nodes, name, attached));
  for (auto& [node, pod] : wanted) {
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
  auto used = [](const api::object& node) { return api::find(node.status(), {"volumesInUse"}); };
  auto *was = used(*before), *is = used(*after);
  bool same = was == is || (was && is && *was == *is);
  return !same || is_node_ready(before) != is_node_ready(after) || out_of_service(*before) != out_of_service(*after);
}

} // namespace troupe::policies::controllers
