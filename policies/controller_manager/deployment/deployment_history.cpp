#include "policies/controller_manager/deployment/deployment_history.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/template_hash.hpp"
#include "policies/controller_manager/common/template_match.hpp"
#include "policies/controller_manager/deployment/deployment_rollout.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <limits>

namespace troupe::policies::controllers {

namespace {

constexpr std::size_t history_bytes_max = 2000;

bool stays_on_deployment(std::string_view annotation) {
  constexpr std::string_view own[] = {"kubectl.kubernetes.io/last-applied-configuration",
                                      revision_annotation,
                                      revision_history_annotation,
                                      desired_replicas_annotation,
                                      max_replicas_annotation,
                                      equivalent_template_annotation,
                                      "deprecated.deployment.rollback.revision"};
  return std::ranges::find(own, annotation) != std::end(own);
}

std::int64_t highest_old_revision(deployment_state& s) {
  std::int64_t highest = 0;
  for (auto* set : s.old_sets()) highest = std::max(highest, set->revision());
  return highest;
}

/// The history keeps the numbers under which a set was newest before; the oldest go when it gets too long.
std::string longer_history(std::string history, std::string_view revision) {
  if (history.empty()) return std::string(revision);
  history += fmt::format(",{}", revision);
  while (history.size() > history_bytes_max) {
    auto comma = history.find(',');
    if (comma == history.npos) break;
    history.erase(0, comma + 1);
  }
  return history;
}

void set_revision(rollout_set& set, std::int64_t revision) {
  auto before = set.annotation(revision_annotation);
  std::string old(before);
  if (set.revision() >= revision) return;
  if (!old.empty())
    set.annotate(revision_history_annotation,
                 longer_history(std::string(set.annotation(revision_history_annotation)), old));
  set.annotate(revision_annotation, std::to_string(revision));
}

void copy_annotations(const api::object& deployment, rollout_set& set) {
  for (const auto [key, value] : api::object_view(deployment).annotations())
    if (!stays_on_deployment(key)) set.annotate(key, std::string(value));
}

/// The document of a set for the present template.
json::object new_body(const deployment_state& s, const std::string& hash) {
  json::object body;
  const appsv1::replica_set_editor set(body);
  set.set_api_version("apps/v1").set_kind("ReplicaSet");
  set.metadata()
      .set_name(name_with_hash(s.deployment->name(), hash))
      .set_namespace(s.deployment->ns())
      .set_labels(s.spec().template_().metadata().labels())
      .set_in_labels(template_hash_label, hash);
  const auto spec = set.spec();
  spec.set_replicas(0).set_selector(s.spec().selector()).set_template(s.spec().template_());
  spec.selector().set_in_match_labels(template_hash_label, hash);
  spec.template_().metadata().set_in_labels(template_hash_label, hash);
  if (const auto seconds = s.spec().min_ready_seconds(); seconds != 0) spec.set_min_ready_seconds(seconds);
  add_owner(body, controller_reference(*s.deployment, "apps/v1", "Deployment"));
  return body;
}

} // namespace

void sync_new_set(deployment_state& s) {
  auto* set = s.new_set();
  if (!set) return;
  copy_annotations(*s.deployment, *set);
  set_revision(*set, highest_old_revision(s) + 1);
  const auto seconds = s.spec().min_ready_seconds();
  if (appsv1::replica_set(set->body).spec().min_ready_seconds() != seconds) {
    appsv1::replica_set_editor(set->body).spec().set_min_ready_seconds(seconds);
    set->changed = true;
  }
  s.revision = set->annotation(revision_annotation);
  if (s.progress_deadline_seconds() && !condition(s.status, "Progressing"))
    set_condition(s.status, {"Progressing", "True", "FoundNewReplicaSet",
                             fmt::format("Found new replica set \"{}\"", set->name())}, s.now, update_time::present);
}

bool create_new_set(deployment_state& s, const std::function<bool(const std::string& name)>& taken,
                    const std::vector<api::object_ptr>& orphans) {
  const auto collisions = appsv1::deployment_status(s.status).collision_count();
  auto hash = template_hash(s.spec().template_().document(), collisions, orphans);
  rollout_set set;
  set.body = new_body(s, hash);
  if (taken(std::string(set.name()))) {
    appsv1::deployment_status_editor(s.status).set_collision_count(collisions.value_or(0) + 1);
    return false;
  }
  auto revision = highest_old_revision(s) + 1;
  s.sets.push_back(std::move(set));
  s.newest = s.sets.size() - 1;
  auto& created = s.sets.back();
  copy_annotations(*s.deployment, created);
  created.annotate(revision_annotation, std::to_string(revision));
  created.replicas = new_set_size(s);
  s.revision = std::to_string(revision);
  if (s.progress_deadline_seconds())
    set_condition(s.status, {"Progressing", "True", "NewReplicaSetCreated",
                             fmt::format("Created new replica set \"{}\"", created.name())}, s.now,
                  update_time::present);
  return true;
}

batch remove_old_sets(deployment_state& s) {
  batch out;
  const auto limit = s.spec().revision_history_limit();
  if (!limit || *limit >= std::numeric_limits<std::int32_t>::max()) return out;
  auto old = s.old_sets();
  std::erase_if(old, [](auto* set) { return set->object->deleting(); });
  auto excess = std::ssize(old) - *limit;
  std::ranges::stable_sort(old, {}, [](auto* set) { return set->revision(); });
  for (std::int64_t i = 0; i < excess; ++i) {
    auto& set = *old[static_cast<std::size_t>(i)];
    if (set.actual == 0 && set.before == 0 && set.observed) out.push_back(remove({"apps", "replicasets"}, *set.object));
  }
  return out;
}

} // namespace troupe::policies::controllers
