#include "policies/framework/controller/loop_guard.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/framework/health/problems/pods_keep_failing.hpp"
#include "policies/framework/health/problems/write_conflict.hpp"
#include "policies/text/encoding.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

bool writes_pod(const step& write) { return write.type.group.empty() && write.type.resource == "pods"; }
bool creates_pod(const step& write) { return write.what == action::create && writes_pod(write); }

/// One spec needs one revision, so a second one is a repeat whatever its name and hash are.
bool creates_revision(const step& write) {
  return write.what == action::create &&
         (write.type.resource == "replicasets" || write.type.resource == "controllerrevisions");
}

/// Admission, eviction or the scheduler reserves something in this object for each pod, and a controller releases it.
bool releases_reservation(const step& write) {
  const auto& resource = write.type.resource;
  return resource == "resourceclaims" ||
         (write.subresource == "status" && (resource == "resourcequotas" || resource == "poddisruptionbudgets"));
}

/// Pods come and go for many good reasons, so only updates of them can be a conflict.
bool can_conflict(const step& write) {
  if (write.what == action::update) return !releases_reservation(write);
  return (write.what == action::create || write.what == action::remove) && !writes_pod(write);
}

std::string target_of(const step& write) {
  if (write.key.name.empty() || creates_revision(write)) return "its new " + write.type.text();
  return (write.subresource.empty() ? "" : "the " + write.subresource + " of ") + write.type.text() + " " +
         write.key.text();
}

std::uint64_t content_of(const step& write) {
  if (creates_revision(write)) return 1;
  static const json::object unknown;
  const bool is_status = write.subresource == "status";
  const auto& before = write.before && (is_status || write.subresource.empty()) ? write.before->body() : unknown;
  const auto identity = schema::fingerprint(api::object_view(before).uid());
  if (!is_status) return identity + change_fingerprint(before, write.body, "status");
  // The status write of a Deployment also restores its revision, and then has a new observedGeneration each time.
  if (const auto* annotations = api::object_at(write.body, {"metadata", "annotations"}); annotations && write.before)
    if (const auto change = change_fingerprint(write.before->annotations(), *annotations)) return identity + change;
  const auto* status = api::object_at(write.body, {"status"});
  return identity + change_fingerprint(write.before ? write.before->status() : unknown, status ? *status : unknown);
}

/// Describes the end of a pod that never did any work. Returns an empty string for all other changes.
std::string early_failure(const api::object& before, const api::object* after, api::time_point now) {
  constexpr std::size_t message_bytes_max = 512;
  const bool is_released = after && before.controller_owner() && !after->controller_owner();
  if ((after && api::is_active(*after) && !is_released) || !api::is_active(before)) return {};
  const auto created = api::parse_time(api::string_at(before.metadata(), {"creationTimestamp"}));
  if (!created || now - *created > queueing::loop_backoff::quiet_period) return {};
  // A manager of warm pods takes a ready one by changing its labels.
  if (is_released && api::is_pod_ready(before)) return {};
  if (is_released) return fmt::format("the labels of pod {} do not match the selector", before.name());
  if (!after || after->deleting())
    return api::is_pod_ready(before) ? "" : fmt::format("pod {} was deleted before it became ready", before.name());
  const auto status = corev1::pod(*after).status();
  if (status.phase() != "Failed") return {};
  auto failure = fmt::format("pod {} failed", before.name());
  for (const std::string_view detail : {status.reason(), status.message()})
    if (!detail.empty()) failure.append(": ").append(detail);
  return std::string(text::first_bytes(failure, message_bytes_max));
}

api::duration time_until(queueing::instant then, queueing::instant now) {
  return std::chrono::ceil<api::duration>(then - now);
}

} // namespace

loop_guard::history& loop_guard::history_of(const api::object& owner) {
  if (const auto known = by_uid_.find(owner.uid()); known != by_uid_.end()) {
    recent_.splice(recent_.begin(), recent_, known->second);
    auto& found = recent_.front();
    if (std::exchange(found.generation, owner.generation()) == owner.generation()) return found;
    // The annotations of a Deployment change its generation too, and the conflict may be about one of them.
    if (const auto spec = change_fingerprint({}, owner.spec()); spec != found.spec)
      found = {known->first, owner.generation(), spec};
    return found;
  }
  if (recent_.size() == owners_max) {
    by_uid_.erase(recent_.back().uid);
    recent_.pop_back();
  }
  recent_.push_front({std::string(owner.uid()), owner.generation()});
  by_uid_.emplace(owner.uid(), recent_.begin());
  return recent_.front();
}

void loop_guard::written(const api::object& owner, const step& write, queueing::instant now) {
  if (!can_conflict(write)) return;
  auto& writes = history_of(owner).writes;
  auto target = target_of(write);
  if (writes.size() == targets_max && !writes.contains(target))
    writes.erase(std::ranges::min_element(writes, {}, [](const auto& each) { return each.second.backoff.due(); }));
  auto& last = writes[std::move(target)];
  if (const auto content = content_of(write); content == last.content)
    last.backoff.repeat(now);
  else
    last = {content, {}};
}

void loop_guard::pod_changed(const api::object& owner, const api::object& before, const api::object* after,
                             std::int64_t seen, api::time_point now) {
  auto failure = early_failure(before, after, now);
  if (failure.empty()) return;
  auto& known = history_of(owner);
  if (before.revision() <= known.counted_revision) return;
  known.seen_revision = seen;
  known.pod_failure = std::move(failure);
  known.has_new_failure = true;
}

queueing::instant loop_guard::history::due(const step& write) const {
  if (creates_pod(write)) return replacements.due();
  const auto last = writes.find(target_of(write));
  const bool is_repeat = can_conflict(write) && last != writes.end() && last->second.content == content_of(write);
  return is_repeat ? last->second.backoff.due() : queueing::instant::min();
}

std::optional<health::problem> loop_guard::throttle(const api::object& owner, plan& next, queueing::instant now) {
  if (!by_uid_.contains(owner.uid())) return std::nullopt;
  auto& known = history_of(owner);
  std::optional<health::problem> found;
  for (const auto& [target, last] : known.writes) {
    if (!last.backoff.is_looping(now)) continue;
    next.look_again_after(time_until(last.backoff.expiry(), now));
    found = {health::write_conflict, "",
             fmt::format("another client or admission keeps changing {}; backing off", target)};
  }
  if (known.replacements.is_looping(now)) {
    next.look_again_after(time_until(known.replacements.expiry(), now));
    found = {health::pods_keep_failing, "",
             "new pods keep failing, so they are replaced with a delay; " + known.pod_failure};
  }

  bool is_delayed = false, replaces_pods = false;
  for (auto& steps : next.batches) {
    // Later steps may depend on a delayed one. The owner's status must stay current.
    if (is_delayed)
      std::erase_if(steps, [&](const step& s) { return s.subresource != "status" || s.key != owner.key(); });
    std::erase_if(steps, [&](const step& write) {
      const auto due = found ? known.due(write) : now;
      if (due <= now) return false;
      next.look_again_after(time_until(due, now));
      is_delayed = true;
      return true;
    });
    replaces_pods = replaces_pods || std::ranges::any_of(steps, creates_pod);
  }
  std::erase_if(next.batches, [](const batch& steps) { return steps.empty(); });
  if (replaces_pods && std::exchange(known.has_new_failure, false)) {
    known.replacements.repeat(now);
    known.counted_revision = known.seen_revision;
  }
  return found;
}

namespace {

bool is_bookkeeping(std::string_view key) {
  return key == "resourceVersion" || key == "managedFields" || key == "generation" || key == "lastTransitionTime" ||
         key == "lastUpdateTime" || key == "timeAdded";
}

/// Without this mixing, small changes of two numbers could cancel out in a sum.
std::uint64_t at_position(std::uint64_t position, std::uint64_t change) {
  const auto product = (position ^ change) * 0x9e3779b97f4a7c15U;
  return change == 0 ? 0 : product ^ (product >> 32U);
}

/// Writers put conditions in different orders. The limit keeps the search from being quadratic.
const api::json::value* counterpart(const api::json::array& before, const api::json::value& item, std::size_t index) {
  constexpr std::size_t conditions_max = 32;
  if (const auto type = api::string_at(item, {"type"}); !type.empty() && before.size() <= conditions_max)
    for (const auto& each : before)
      if (api::string_at(each, {"type"}) == type && api::find(each, {"status"})) return &each;
  return before.if_contains(index);
}

std::uint64_t value_change(const api::json::value* before, const api::json::value& after) {
  if (const auto* object = after.if_object()) {
    const auto* old = before ? before->if_object() : nullptr;
    return old ? change_fingerprint(*old, *object) : change_fingerprint({}, *object) + 1;
  }
  if (const auto* items = after.if_array()) {
    const auto* old = before ? before->if_array() : nullptr;
    std::uint64_t sum = old && old->size() == items->size() ? 0 : items->size() + 1;
    for (std::size_t i = 0; i < items->size(); ++i)
      sum += at_position(~i, value_change(old ? counterpart(*old, (*items)[i], i) : nullptr, (*items)[i]));
    return sum;
  }
  if (before && *before == after) return 0;
  return after.is_string() ? std::hash<std::string_view>{}(after.get_string())
                           : std::hash<std::string>{}(api::json::serialize(after));
}

} // namespace

std::uint64_t change_fingerprint(const api::json::object& before, const api::json::object& after,
                                 std::string_view ignored_member) {
  const auto counts = [&](std::string_view key) { return key != ignored_member && !is_bookkeeping(key); };
  std::uint64_t sum = 0; // The order of the members does not matter.
  for (const auto& member : after)
    if (counts(member.key()))
      sum += at_position(schema::fingerprint(member.key()),
                         value_change(before.if_contains(member.key()), member.value()));
  for (const auto& member : before)
    if (counts(member.key()) && !after.contains(member.key())) sum += schema::fingerprint(member.key());
  return sum;
}

} // namespace troupe::policies::controllers
