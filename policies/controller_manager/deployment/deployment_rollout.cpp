#include "policies/controller_manager/deployment/deployment_rollout.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <limits>
#include <optional>

namespace troupe::policies::controllers {

namespace {

/// A status may still tell of pods that are gone: those of a set that has shrunk, or has shrunk and grows again.
/// Kubernetes takes them for available and can end up below its bound.
std::int64_t surely_available(const rollout_set& set) {
  return set.observed ? std::min(set.available, set.replicas) : 0;
}

/// Takes pods that are not available out of old sets first: they would only hold up the rollout.
void drop_unhealthy(deployment_state& s, std::int64_t most) {
  for (auto* set : s.old_sets()) {
    auto down = std::min(most, set->replicas - set->available);
    if (set->replicas == 0 || down <= 0) continue;
    set->replicas -= down;
    most -= down;
  }
}

void drop_surplus(deployment_state& s) {
  std::int64_t available = 0;
  for (auto& set : s.sets)
    available += &set == s.new_set() ? surely_available(set) : std::min(set.available, set.replicas);
  auto most = available - (s.replicas - s.max_unavailable);
  for (auto* set : s.old_sets()) {
    auto down = std::min(most, set->replicas);
    if (down <= 0) continue;
    set->replicas -= down;
    most -= down;
  }
}

/// True if the new set changed its size.
bool scale_new(deployment_state& s) {
  auto& set = *s.new_set();
  auto wanted = set.replicas > s.replicas ? s.replicas : new_set_size(s);
  if (set.replicas == wanted) return false;
  set.replicas = wanted;
  return true;
}

std::optional<std::int64_t> number(std::string_view text) { return troupe::text::parse_integer<std::int64_t>(text); }

/// The set that alone decides: the only active one, or the newest of sets that are all empty.
rollout_set* only_active_or_latest(deployment_state& s) {
  auto active = s.active_sets();
  if (active.size() == 1) return active.front();
  if (!active.empty()) return nullptr;
  if (s.new_set()) return s.new_set();
  return s.sets.empty() ? nullptr : &s.sets.back();
}

bool saturated(const deployment_state& s, const rollout_set* fresh) {
  return fresh && fresh->replicas == s.replicas &&
         number(fresh->annotation(desired_replicas_annotation)) == s.replicas && fresh->available == s.replicas;
}

/// By how much a set should change so that it keeps its share of the whole.
std::int64_t fraction(const deployment_state& s, const rollout_set& set) {
  if (s.replicas == 0) return -set.replicas;
  auto most = s.replicas + s.max_surge;
  auto most_before = number(set.annotation(max_replicas_annotation)).value_or(0);
  if (most_before == 0) most_before = appsv1::deployment(*s.deployment).status().replicas();
  if (most_before == 0) most_before = most;
  auto size = std::round(double(set.replicas) * double(most) / double(most_before));
  return static_cast<std::int64_t>(size) - set.replicas;
}

void scale_in_proportion(deployment_state& s) {
  auto sets = s.active_sets();
  auto allowed = s.replicas > 0 ? s.replicas + s.max_surge : 0;
  auto change = allowed - s.total_replicas();
  if (change == 0 || sets.empty()) return;
  // The larger first; of equal ones the newer grow and the older shrink. Sets are in order of creation.
  if (change > 0) std::ranges::reverse(sets);
  std::ranges::stable_sort(sets, std::ranges::greater(), [](auto* set) { return set->replicas; });
  std::vector<std::int64_t> sizes;
  std::int64_t done = 0;
  for (auto* set : sets) {
    auto left = change - done;
    auto part = left == 0 ? 0 : fraction(s, *set);
    part = change > 0 ? std::min(part, left) : std::max(part, left);
    sizes.push_back(set->replicas + part);
    done += part;
  }
  sizes.front() = std::max<std::int64_t>(0, sizes.front() + change - done);
  for (std::size_t i = 0; i < sets.size(); ++i) sets[i]->replicas = sizes[i];
}

} // namespace

std::int64_t new_set_size(const deployment_state& s) {
  if (!s.rolling) return s.replicas;
  auto has = s.newest ? s.sets[*s.newest].replicas : 0;
  auto room = s.replicas + s.max_surge - s.total_replicas();
  return room <= 0 ? has : has + std::max<std::int64_t>(0, std::min(room, s.replicas - has));
}

void roll(deployment_state& s) {
  if (!s.new_set() || scale_new(s)) return;
  auto& fresh = *s.new_set();
  if (s.total_replicas() == fresh.replicas) return; // The old sets are empty.
  auto not_available = fresh.replicas - surely_available(fresh);
  auto most = s.total_replicas() - (s.replicas - s.max_unavailable) - not_available;
  if (most <= 0) return;
  drop_unhealthy(s, most);
  drop_surplus(s);
}

bool scale_down_old(deployment_state& s) {
  bool any = false;
  for (auto* set : s.old_sets()) {
    any |= set->replicas > 0;
    set->replicas = 0;
  }
  return any;
}

bool is_scaling(deployment_state& s) {
  return std::ranges::any_of(s.active_sets(), [&](auto* set) {
    auto desired = number(set->annotation(desired_replicas_annotation));
    return desired && *desired != s.replicas;
  });
}

void scale(deployment_state& s) {
  if (auto* one = only_active_or_latest(s)) {
    one->replicas = s.replicas;
  } else if (saturated(s, s.new_set())) {
    for (auto* set : s.old_sets()) set->replicas = 0;
  } else if (s.rolling) {
    scale_in_proportion(s);
  }
}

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
