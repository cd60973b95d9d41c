#include "policies/controller_manager/garbage_collector/garbage.hpp"
#include "policies/api/views/meta_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include <algorithm>
#include <unordered_set>

namespace troupe::policies::controllers {

namespace {

using node = owner_graph::node;

constexpr std::string_view foreground_finalizer = "foregroundDeletion";
constexpr std::string_view orphan_finalizer = "orphan";

/// Being deleted in the foreground: it waits for its dependents.
bool waits_for_dependents(const api::object& object) {
  return object.deleting() && metadata_of(object).finalizers().contains(foreground_finalizer);
}

std::vector<owner_reference> read_owners(const api::object& object) {
  std::vector<owner_reference> out;
  for (const auto o : metadata_of(object).owner_references())
    out.push_back({std::string(o.api_version()), std::string(o.kind()), std::string(o.name()), std::string(o.uid()),
                   o.block_owner_deletion().value_or(false)});
  return out;
}

/// The result is only for `update_metadata`, because the object may be partial.
json::object editable_metadata(const node& n) { return json::object(n.object->resident_fields(), json::storage_ptr()); }

step update_metadata(const node& n, json::object body) {
  auto out = update(n.type, std::move(body));
  out.metadata_only = n.object->is_partial();
  return out;
}

step without_finalizer(const node& n, std::string_view finalizer) {
  auto body = editable_metadata(n);
  remove_finalizer(body, finalizer);
  return update_metadata(n, std::move(body));
}

step without_owners(const node& n, const std::vector<std::string>& uids) {
  auto body = editable_metadata(n);
  const std::unordered_set<std::string_view> dropped(uids.begin(), uids.end());
  remove_owners(body, [&](auto owner) { return dropped.contains(owner.uid()); });
  return update_metadata(n, std::move(body));
}

/// No reference blocks any more: breaks a circle of objects that wait for each other.
step without_blocking(const node& n) {
  auto body = editable_metadata(n);
  const auto metadata = edit_metadata(body);
  metadata.clear_owner_references();
  for (const auto owner : metadata_of(*n.object).owner_references()) {
    json::object reference(owner.document(), json::storage_ptr());
    metav1::owner_reference_editor(reference).set_block_owner_deletion(false);
    metadata.add_to_owner_references(reference);
  }
  return update_metadata(n, std::move(body));
}

step removal(const node& n, propagation policy) {
  auto s = remove(n.type, *n.object);
  s.policy = policy;
  // Somebody may just be giving it another owner, or none.
  if (n.object->revision() > 0) s.resource_version = std::to_string(n.object->revision());
  return s;
}

/// A namespaced owner must be in the dependent's namespace; elsewhere it does not exist. Nor does one under another
/// kind or name.
const node* find_owner(const owner_graph& graph, const node& dependent, const owner_reference& reference) {
  auto* owner = graph.find(reference.uid);
  if (!owner || owner->object->kind() != reference.kind || owner->object->name() != reference.name) return nullptr;
  bool reachable = owner->object->ns().empty() || owner->object->ns() == dependent.object->ns();
  return reachable ? owner : nullptr;
}

std::string text_of(const owner_reference& owner, std::string_view dependent_ns) {
  std::string out(dependent_ns);
  for (auto* part : {&owner.api_version, &owner.kind, &owner.name})
    out.append("\n").append(*part);
  return out;
}

bool blocks(const node& dependent, std::string_view owner_uid) {
  return std::ranges::any_of(dependent.owners, [&](auto& o) { return o.uid == owner_uid && o.blocks_owner_deletion; });
}

void finish_foreground(const garbage_view& view, const node& n, plan& out) {
  if (view.graph.any_dependent(n.object->uid(), [&](const node& d) { return blocks(d, n.object->uid()); })) return;
  out.then(without_finalizer(n, foreground_finalizer));
  out.reason = "no dependent blocks the owner's deletion";
}

void release_dependents(const garbage_view& view, const node& n, plan& out) {
  batch releases;
  std::size_t releases_max = steps_together_max;
  const bool has_more = view.graph.any_dependent(n.object->uid(), [&](const node& dependent) {
    if (releases.size() >= releases_max) return true;
    releases.push_back(without_owners(dependent, {std::string(n.object->uid())}));
    releases_max = copies_per_plan(releases.back().body, releases_max);
    return false;
  });
  out.then(std::move(releases));
  if (has_more)
    out.look_again_after(std::chrono::milliseconds(100));
  else
    out.then(without_finalizer(n, orphan_finalizer));
  out.reason = "orphans the dependents of an owner";
}

/// The owners of an object by what became of them.
struct owners {
  int solid = 0;
  std::vector<std::string> gone, waiting;
  std::vector<owner_reference> unknown;
};

owners classify(const garbage_view& view, const node& n) {
  owners out;
  for (auto& reference : n.owners) {
    if (auto* owner = find_owner(view.graph, n, reference)) {
      if (waits_for_dependents(*owner->object))
        out.waiting.push_back(reference.uid);
      else
        ++out.solid;
    } else if (view.absent.contains(reference, n.object->ns())) {
      out.gone.push_back(reference.uid);
    } else {
      out.unknown.push_back(reference);
    }
  }
  return out;
}

void collect(const garbage_view& view, const node& n, const owners& o, plan& out) {
  if (o.solid > 0) {
    auto lost = o.gone;
    lost.insert(lost.end(), o.waiting.begin(), o.waiting.end());
    if (!lost.empty()) out.then(without_owners(n, lost));
    return;
  }
  auto dependents = view.graph.dependents(n.object->uid());
  if (!o.waiting.empty() && !dependents.empty()) {
    if (std::ranges::any_of(dependents, [](auto* d) { return waits_for_dependents(*d->object); }))
      out.then(without_blocking(n));
    out.then(removal(n, propagation::foreground));
    out.reason = "its owner is waiting for its deletion";
    return;
  }
  const auto finalizers = metadata_of(*n.object).finalizers();
  auto policy = finalizers.contains(orphan_finalizer)       ? propagation::orphan
                : finalizers.contains(foreground_finalizer) ? propagation::foreground
                                                            : propagation::background;
  out.then(removal(n, policy));
  out.reason = "all of its owners were deleted";
}

} // namespace

void absent_owners::add(const owner_reference& owner, std::string_view dependent_ns) {
  all_[owner.uid].insert(text_of(owner, dependent_ns));
}

bool absent_owners::contains(const owner_reference& owner, std::string_view dependent_ns) const {
  auto found = all_.find(owner.uid);
  return found != all_.end() && found->second.contains(text_of(owner, dependent_ns));
}

void owner_graph::unlink(const node& n) {
  for (auto& owner : n.owners) {
    auto found = dependents_.find(owner.uid);
    if (found == dependents_.end()) continue;
    found->second.erase(std::string(n.object->uid()));
    if (found->second.empty()) dependents_.erase(found);
  }
}

std::vector<std::string> owner_graph::put(const api::group_resource& type, api::object_ptr object) {
  std::string uid(object->uid());
  auto [at, added] = nodes_.try_emplace(uid);
  auto owners = read_owners(*object);
  if (!added && !object->deleting() && owners == at->second.owners && type == at->second.type) {
    at->second.object = std::move(object);
    return {};
  }
  const bool was_waiting = !added && waits_for_dependents(*at->second.object);
  std::vector<owner_reference> before;
  if (!added) {
    unlink(at->second);
    before = std::move(at->second.owners);
  }
  at->second = {type, object, std::move(owners)};
  for (auto& owner : at->second.owners)
    dependents_[owner.uid].insert(uid);
  std::vector<std::string> out;
  // An owner that the object no longer has, or no longer blocks, may have waited for it.
  std::unordered_set<std::string_view> blocked;
  for (auto& owner : at->second.owners)
    if (owner.blocks_owner_deletion) blocked.insert(owner.uid);
  for (auto& owner : before)
    if (owner.blocks_owner_deletion && !blocked.contains(owner.uid)) out.push_back(owner.uid);
  if (!at->second.owners.empty() || object->deleting()) out.push_back(uid);
  // An owner that starts to wait makes its dependents garbage.
  if (waits_for_dependents(*object) != was_waiting)
    if (auto found = dependents_.find(uid); found != dependents_.end())
      out.insert(out.end(), found->second.begin(), found->second.end());
  return out;
}

std::vector<std::string> owner_graph::erase(const api::object& object) {
  // The graph may hold the last handle on the object.
  std::string uid(object.uid());
  auto found = nodes_.find(uid);
  if (found == nodes_.end()) return {};
  std::vector<std::string> out;
  // Owners in the foreground wait for this object.
  for (auto& owner : found->second.owners)
    out.push_back(owner.uid);
  unlink(found->second);
  nodes_.erase(found);
  if (auto d = dependents_.find(uid); d != dependents_.end()) out.insert(out.end(), d->second.begin(), d->second.end());
  return out;
}

const node* owner_graph::find(std::string_view uid) const {
  auto found = nodes_.find(std::string(uid));
  return found == nodes_.end() ? nullptr : &found->second;
}

std::vector<const node*> owner_graph::dependents(std::string_view owner_uid) const {
  std::vector<const node*> out;
  if (auto found = dependents_.find(owner_uid); found != dependents_.end())
    for (auto& uid : found->second)
      out.push_back(find(uid));
  return out;
}

bool owner_graph::any_dependent(std::string_view owner_uid, const std::function<bool(const node&)>& test) const {
  const auto found = dependents_.find(owner_uid);
  return found != dependents_.end() &&
         std::ranges::any_of(found->second, [&](const std::string& uid) { return test(nodes_.at(uid)); });
}

api::object_table owner_graph::objects_of(const api::group_resource& type) const {
  api::object_table out;
  for (const auto& [uid, each] : nodes_)
    if (each.type == type) out.put(each.object);
  return out;
}

garbage_plan plan_garbage(const garbage_view& view, std::string_view uid) {
  garbage_plan out;
  auto* n = view.graph.find(uid);
  if (!n) return out;
  if (n->object->deleting()) {
    if (metadata_of(*n->object).finalizers().contains(orphan_finalizer))
      release_dependents(view, *n, out.steps);
    else if (metadata_of(*n->object).finalizers().contains(foreground_finalizer))
      finish_foreground(view, *n, out.steps);
    return out;
  }
  if (n->owners.empty()) return out;
  auto owners = classify(view, *n);
  out.verify = owners.unknown;
  if (out.verify.empty()) collect(view, *n, owners, out.steps);
  return out;
}

remote_types collectable_remote_types(const schema::registry& types, const remote_types& known) {
  remote_types out;
  for (const auto& served : types.group_versions()) {
    const auto* remote = types.remote(served.group, served.version);
    if (!remote || !remote->resources) continue;
    for (const auto each : metav1::api_resource_list(*remote->resources).resources()) {
      const auto verbs = each.verbs();
      if (!verbs.contains("get") || !verbs.contains("list") || !verbs.contains("watch") || !verbs.contains("delete"))
        continue;
      if (each.name().empty() || each.name().find('/') != std::string_view::npos) continue;
      const api::group_resource name{std::string(served.group), std::string(each.name())};
      out.emplace(name, remote_type{name, std::string(served.version), std::string(each.kind()), each.namespaced()});
    }
  }
  for (const auto& [name, type] : known)
    if (const auto* remote = types.remote(name.group, type.version); remote && !remote->resources)
      out.emplace(name, type);
  // A stored type of the same name has an informer.
  std::erase_if(out, [&](const auto& each) { return types.find_stored(each.first) != nullptr; });
  return out;
}

api::object_ptr ownership_metadata(const remote_type& type, const api::object& object) {
  api::json::object body{{"apiVersion", type.resource.group + "/" + type.version}, {"kind", type.kind}};
  auto& metadata = api::ensure_object(body, {"metadata"});
  for (const auto* field :
       {"name", "namespace", "uid", "resourceVersion", "deletionTimestamp", "finalizers", "ownerReferences"})
    if (const auto* value = object.metadata().if_contains(field); value && !value->is_null()) metadata[field] = *value;
  return api::object::make(std::move(body));
}

} // namespace troupe::policies::controllers
