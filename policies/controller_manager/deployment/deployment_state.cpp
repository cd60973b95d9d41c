#include "policies/controller_manager/deployment/deployment_state.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <limits>

namespace troupe::policies::controllers {

namespace {

std::int64_t integer(std::string_view text) { return troupe::text::parse_integer<std::int64_t>(text).value_or(0); }

rollout_set read_set(api::object_ptr object) {
  rollout_set out;
  out.body = editable(*object);
  const appsv1::replica_set set = *object;
  out.before = out.replicas = set.spec().replicas().value_or(0);
  out.actual = set.status().replicas();
  out.ready = set.status().ready_replicas();
  out.available = set.status().available_replicas();
  out.observed = set.status().observed_generation() >= set.generation();
  out.object = std::move(object);
  return out;
}

void read_strategy(deployment_state& s) {
  const auto strategy = s.spec().strategy();
  s.rolling = strategy.type().empty() || strategy.type() == "RollingUpdate";
  if (!s.rolling) return;
  static const json::value quarter("25%");
  const api::int_or_string fallback(&quarter);
  const auto rolling = strategy.rolling_update();
  s.max_surge = number_or_share(rolling.max_surge().value_or(fallback), s.replicas, rounding::up);
  s.max_unavailable = number_or_share(rolling.max_unavailable().value_or(fallback), s.replicas, rounding::down);
  // With neither a rollout could not move.
  if (s.max_surge == 0 && s.max_unavailable == 0) s.max_unavailable = 1;
  s.max_unavailable = std::min(s.max_unavailable, s.replicas);
}

/// The oldest set with the deployment's template.
std::optional<std::size_t> find_newest(const deployment_state& s) {
  auto& wanted = s.spec().template_().document();
  for (std::size_t i = 0; i < s.sets.size(); ++i)
    if (matches_template(*s.sets[i].object, wanted)) return i;
  // Another notation for the same quantity starts no rollout. Earlier releases created a set for each notation.
  std::optional<std::size_t> latest;
  for (std::size_t i = 0; i < s.sets.size(); ++i)
    if (same_template(wanted, appsv1::replica_set(s.sets[i].body).spec().template_().document()) &&
        (!latest || s.sets[i].revision() > s.sets[*latest].revision()))
      latest = i;
  return latest;
}

} // namespace

std::int64_t number_or_share(std::optional<api::int_or_string> value, std::int64_t total, rounding how) {
  if (!value) return 0;
  const auto text = value->string();
  if (!text.ends_with('%')) return value->number();
  auto share = integer(text.substr(0, text.size() - 1)) * total;
  return how == rounding::up ? (share + 99) / 100 : share / 100;
}

std::int64_t rollout_set::revision() const { return integer(annotation(revision_annotation)); }

void rollout_set::annotate(std::string_view key, std::string value) {
  if (api::object_view(body).annotations().find(key) == value) return;
  edit_metadata(body).set_in_annotations(key, value);
  changed = true;
}

std::vector<rollout_set*> deployment_state::old_sets() {
  std::vector<rollout_set*> out;
  for (auto& set : sets)
    if (&set != new_set()) out.push_back(&set);
  return out;
}

std::vector<rollout_set*> deployment_state::active_sets() {
  std::vector<rollout_set*> out;
  for (auto& set : sets)
    if (set.replicas > 0) out.push_back(&set);
  return out;
}

std::int64_t deployment_state::total_replicas() const {
  std::int64_t sum = 0;
  for (auto& set : sets) sum += set.replicas;
  return sum;
}

std::int64_t deployment_state::total_available() const {
  std::int64_t sum = 0;
  for (auto& set : sets) sum += set.available;
  return sum;
}

std::optional<std::int64_t> deployment_state::progress_deadline_seconds() const {
  const auto seconds = spec().progress_deadline_seconds();
  return seconds && *seconds < std::numeric_limits<std::int32_t>::max() ? seconds : std::nullopt;
}

deployment_state read_deployment(api::object_ptr deployment, std::vector<api::object_ptr> replica_sets,
                                 api::time_point now) {
  deployment_state out;
  out.now = now;
  out.status = json::object(deployment->status(), json::storage_ptr());
  out.revision = annotation_of(*deployment, revision_annotation);
  out.deployment = std::move(deployment);
  out.replicas = out.spec().replicas().value_or(1);
  out.paused = out.spec().paused();
  std::ranges::stable_sort(replica_sets, {},
                           [](auto& set) { return std::pair(metadata_of(*set).creation_timestamp(), set->name()); });
  for (auto& set : replica_sets) out.sets.push_back(read_set(std::move(set)));
  read_strategy(out);
  out.newest = find_newest(out);
  return out;
}

} // namespace troupe::policies::controllers
