#include "policies/controller_manager/namespace/namespace_deletion.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/views/meta_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::controllers {

namespace {

const api::group_resource namespaces_type{"", "namespaces"};
constexpr auto look_again = std::chrono::milliseconds(500);
/// While only API services are waited for.
constexpr auto ask_again = std::chrono::milliseconds(2000);

/// What is left in a namespace.
struct remains {
  std::map<std::string, int> by_type;      ///< "pods." → number
  std::map<std::string, int> by_finalizer;
  batch removals;
};

step remove_all(const api::group_resource& type, const std::string& ns) {
  step s;
  s.what = action::remove_collection;
  s.type = type;
  s.key.ns = ns;
  s.policy = propagation::background;
  return s;
}

/// That step for each type of an API service.
batch for_remote(action what, const remote_content& remote, const std::string& ns) {
  batch out;
  for (auto& type : remote.types) {
    auto& s = out.emplace_back(remove_all(type.name, ns));
    s.what = what;
    s.version = type.version;
  }
  return out;
}

remains look(const namespace_deletion_view& view, const std::string& ns) {
  remains out;
  for (auto& t : view.types) {
    int count = 0;
    bool alive = false;
    for_each_in(*t.objects, ns, [&](const api::object_ptr& object) {
      ++count;
      alive |= !object->deleting();
      for (const auto finalizer : metadata_of(*object).finalizers())
        ++out.by_finalizer[std::string(finalizer)];
    });
    if (count > 0) out.by_type[fmt::format("{}.{}", t.type.resource, t.type.group)] = count;
    if (alive) out.removals.push_back(remove_all(t.type, ns));
  }
  std::ranges::move(for_remote(action::remove_collection, view.remote, ns), std::back_inserter(out.removals));
  // Pods go first, while what they use is still there.
  if (out.by_type.contains("pods."))
    std::erase_if(out.removals, [](const step& s) { return s.type.resource != "pods"; });
  return out;
}

std::string listed(const std::map<std::string, int>& counts, std::string_view between) {
  std::vector<std::string> out;
  for (auto& [what, count] : counts) out.push_back(fmt::format("{} {} {} resource instances", what, between, count));
  return fmt::format("{}", fmt::join(out, ", "));
}

/// A new message counts here: it says how much is left.
void set_with_message(json::object& status, const condition_change& change, api::time_point now) {
  const corev1::namespace_condition old = condition(status, change.type);
  if (old.message() != change.message) return replace_condition(status, change, now);
  set_condition(status, change, now);
}

/// Nothing if the namespace has that status already.
batch write_status(const api::object& ns, json::object status) {
  if (same_status(status, ns.status())) return {};
  return {update_status(namespaces_type, ns, std::move(status))};
}

batch tell_failure(const api::object& ns, const std::string& error, api::time_point now) {
  json::object status(ns.status(), json::storage_ptr());
  set_with_message(status,
                   {"NamespaceDeletionContentFailure", "True", "ContentDeletionFailed",
                    "Failed to delete all resource types, 1 remaining: " + error},
                   now);
  return write_status(ns, std::move(status));
}

void describe(json::object& status, const remains& left, const remote_content& remote, api::time_point now) {
  auto set = [&](std::string type, bool bad, std::string reason, std::string message) {
    set_with_message(status, {std::move(type), bad ? "True" : "False", std::move(reason), std::move(message)}, now);
  };
  corev1::namespace_status_editor(status).set_phase("Terminating");
  if (remote.unanswered.empty())
    set("NamespaceDeletionDiscoveryFailure", false, "ResourcesDiscovered", "All resources successfully discovered");
  else
    set("NamespaceDeletionDiscoveryFailure", true, "DiscoveryFailed",
        fmt::format("Discovery failed for some groups, {} failing: unable to retrieve the complete list of server "
                    "APIs: {}: the server is currently unable to handle the request",
                    remote.unanswered.size(), fmt::join(remote.unanswered, ", ")));
  set("NamespaceDeletionGroupVersionParsingFailure", false, "ParsedGroupVersions",
      "All legacy kube types successfully parsed");
  set("NamespaceDeletionContentFailure", false, "ContentDeleted",
      "All content successfully deleted, may be waiting on finalization");
  if (left.by_type.empty())
    set("NamespaceContentRemaining", false, "ContentRemoved", "All content successfully removed");
  else
    set("NamespaceContentRemaining", true, "SomeResourcesRemain",
        "Some resources are remaining: " + listed(left.by_type, "has"));
  if (left.by_finalizer.empty())
    set("NamespaceFinalizersRemaining", false, "ContentHasNoFinalizers", "All content-preserving finalizers finished");
  else
    set("NamespaceFinalizersRemaining", true, "SomeFinalizersRemain",
        "Some content in the namespace has finalizers remaining: " + listed(left.by_finalizer, "in"));
}

step finalize(const api::object& ns) {
  auto body = editable(ns);
  json::array kept;
  for (const auto finalizer : corev1::namespace_(ns).spec().finalizers())
    if (finalizer != "kubernetes") kept.emplace_back(finalizer);
  corev1::namespace_editor(body).spec().set_finalizers(kept);
  return update(namespaces_type, std::move(body), "finalize");
}

} // namespace

remote_content remote_content_of(const schema::registry& types) {
  remote_content out;
  for (auto& [group, version] : types.group_versions()) {
    auto* remote = types.remote(group, version);
    if (!remote || group == "metrics.k8s.io" || group.ends_with(".metrics.k8s.io")) continue;
    if (!remote->resources) {
      out.unanswered.push_back(fmt::format("{}/{}", group, version));
      continue;
    }
    for (const auto each : metav1::api_resource_list(*remote->resources).resources()) {
      api::group_resource name{std::string(group), std::string(each.name())};
      if (each.namespaced() && name.resource.find('/') == std::string::npos && each.verbs().contains("list") &&
          each.verbs().contains("delete") &&
          std::ranges::find(out.types, name, &remote_content::type::name) == out.types.end())
        out.types.push_back({std::move(name), std::string(version)});
    }
  }
  return out;
}

plan plan_namespace_deletion(const namespace_deletion_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto ns = view.namespaces.find(key);
  if (!ns || !ns->deleting() || !corev1::namespace_(*ns).spec().finalizers().contains("kubernetes")) return out;
  auto left = look(view, key.name);
  bool empty = left.by_type.empty();
  const bool swept = empty && condition_reason(ns->status(), "NamespaceContentRemaining") == "ContentRemoved";
  out.after_failure = [ns, now](const error& cause) { return tell_failure(*ns, cause.message(), now); };
  if (empty && !swept)
    for (auto& t : view.types) left.removals.push_back(remove_all(t.type, key.name));
  out.then(std::move(left.removals));
  if (swept && view.remote.unanswered.empty()) {
    out.then(for_remote(action::confirm_empty, view.remote, key.name));
    out.then(finalize(*ns));
    if (!view.remote.types.empty()) out.look_again_after(ask_again);
    out.reason = "the namespace is empty";
    return out;
  }
  json::object status(ns->status(), json::storage_ptr());
  describe(status, left, view.remote, now);
  out.then(write_status(*ns, std::move(status)));
  out.look_again_after(swept ? ask_again : look_again);
  out.reason = empty ? "checks again for content" : "deletes the remaining content";
  return out;
}

} // namespace troupe::policies::controllers
