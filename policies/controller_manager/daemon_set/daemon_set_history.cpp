#include "policies/controller_manager/daemon_set/daemon_set_history.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/common/template_match.hpp"
#include <algorithm>
#include <set>

namespace troupe::policies::controllers {

namespace {

std::string_view hash_of(const api::object& labeled) noexcept { return label_of(labeled, revision_hash_label); }

step with_hash(const api::group_resource& type, const api::object& object, std::string_view hash) {
  auto body = editable(object);
  edit_metadata(body).set_in_labels(revision_hash_label, hash);
  return update(type, std::move(body));
}

/// Of several revisions with one template the newest stays.
void merge_into(const api::object& kept, const std::vector<api::object_ptr>& same,
                const std::vector<api::object_ptr>& pods, batch& changes) {
  std::set<std::string_view> merged;
  for (auto& r : same)
    if (r->uid() != kept.uid()) merged.insert(hash_of(*r));
  for (auto& pod : pods)
    if (merged.contains(hash_of(*pod))) changes.push_back(with_hash(pods_type, *pod, hash_of(kept)));
  if (!changes.empty()) return;
  for (auto& r : same)
    if (r->uid() != kept.uid()) changes.push_back(remove(revisions_type, *r));
}

} // namespace

daemon_revisions daemon_revisions_of(const api::object& set, const std::vector<api::object_ptr>& own,
                                     const std::vector<api::object_ptr>& pods, const api::object_table& revisions) {
  auto& pod_template = appsv1::daemon_set(set).spec().template_().document();
  daemon_revisions out;
  out.collisions = appsv1::daemon_set(set).status().collision_count().value_or(0);
  std::vector<api::object_ptr> same;
  for (auto& r : own) {
    // What somebody else has written may lack the label by which pods are told apart.
    if (hash_of(*r).empty()) out.changes.push_back(with_hash(revisions_type, *r, r->name()));
    (matches_template(*r, pod_template) ? same : out.old).push_back(r);
  }
  if (!out.changes.empty()) return out;
  auto next = out.old.empty() ? 1 : number_of_revision(*out.old.back()) + 1;
  if (same.empty()) {
    auto draft = draft_revision({set, "apps/v1", "DaemonSet"}, pod_template, revision_hash_label, next, out.collisions,
                                revisions, pods);
    out.hash = api::object_view(draft.body).labels()[revision_hash_label];
    out.collisions = draft.collisions;
    if (!draft.is_there) out.changes.push_back(create(revisions_type, std::move(draft.body)));
    return out;
  }
  auto& kept = *same.back();
  out.hash = hash_of(kept);
  if (same.size() > 1) merge_into(kept, same, pods, out.changes);
  if (out.changes.empty() && number_of_revision(kept) < next) {
    auto body = editable(kept);
    appsv1::controller_revision_editor(body).set_revision(next);
    out.changes.push_back(update(revisions_type, std::move(body)));
  }
  return out;
}

bool is_copy(const api::object& revision, const api::object_table& revisions) {
  const auto owner = controller_of(revision);
  if (!owner) return false;
  auto own = revisions.controlled_by(revision.ns(), owner.uid());
  return std::ranges::any_of(own, [&](auto& other) {
    return other->uid() != revision.uid() && matches_template(*other, pod_template_of(revision));
  });
}

batch remove_old_daemon_revisions(const api::object& set, const std::vector<api::object_ptr>& old,
                                  const std::vector<api::object_ptr>& pods) {
  auto excess =
      static_cast<std::int64_t>(old.size()) - appsv1::daemon_set(set).spec().revision_history_limit().value_or(10);
  batch out;
  if (excess <= 0) return out;
  std::set<std::string_view> in_use;
  for (auto& pod : pods)
    in_use.insert(hash_of(*pod));
  for (auto& r : old) {
    if (excess <= 0) break;
    if (in_use.contains(hash_of(*r))) continue;
    out.push_back(remove(revisions_type, *r));
    --excess;
  }
  return out;
}

} // namespace troupe::policies::controllers
