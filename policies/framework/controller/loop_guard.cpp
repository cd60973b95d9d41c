#include "policies/framework/controller/loop_guard.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/schema/fingerprint.hpp"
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

/// Pods come and go for many good reasons, so only updates of them can be a conflict.
bool can_conflict(const step& write) {
  if (write.what == action::update) return true;
  return (write.what == action::create || write.what == action::remove) && !writes_pod(write);
}

std::string target_of(const step& write) {
  if (write.key.name.empty() || creates_revision(write)) return "its new " + write.type.text();
  return (write.subresource.empty() ? "" : "the " + write.subresource + " of ") + write.type.text() + " " +
         write.key.text();
}

/// These fields differ between two writes of the same content.
bool is_bookkeeping(std::string_view key) {
  return key == "resourceVersion" || key == "managedFields" || key == "generation" || key == "lastTransitionTime" ||
         key == "lastUpdateTime" || key == "timeAdded";
}

std::uint64_t content_hash(const json::value& value, std::uint64_t seed);

std::uint64_t content_hash(const json::object& object, std::uint64_t seed) {
  auto sum = seed; // The order of the members does not matter.
  for (const auto& member : object)
    if (!is_bookkeeping(member.key())) sum += content_hash(member.value(), schema::fingerprint(member.key(), seed));
  return sum;
}

std::uint64_t content_hash(const json::value& value, std::uint64_t seed) {
  if (const auto* object = value.if_object()) return content_hash(*object, seed);
  if (const auto* items = value.if_array()) {
    for (const auto& item : *items)
      seed = content_hash(item, seed);
    return seed;
  }
  // Without this mixing, small changes of two numbers could cancel out in the sum.
  const auto scalar = value.is_string() ? std::hash<std::string_view>{}(value.get_string())
                                        : std::hash<std::string>{}(json::serialize(value));
  return (seed ^ scalar) * 0x9e3779b97f4a7c15U;
}

std::uint64_t annotations_hash(const json::object& body, const std::function<bool(std::string_view)>& includes) {
  std::uint64_t sum = 0;
  for (const auto& [key, value] : api::object_view(body).annotations())
    if (includes(key)) sum += schema::fingerprint(value, schema::fingerprint(key));
  return sum;
}

/// Controllers set well-known annotations and copy those of the owner. An update only carries the others along.
std::uint64_t content_of(const api::object& owner, const step& write) {
  std::uint64_t sum = 1;
  if (creates_revision(write)) return sum;
  // A write changes either the status or the rest.
  for (const auto& member : write.body) {
    if ((member.key() == "status") != (write.subresource == "status")) continue;
    if (member.key() != "metadata" || !member.value().is_object()) {
      sum += content_hash(member.value(), schema::fingerprint(member.key()));
      continue;
    }
    for (const auto& field : member.value().get_object())
      if (field.key() != "annotations" && !is_bookkeeping(field.key()))
        sum += content_hash(field.value(), schema::fingerprint(field.key()));
    sum += annotations_hash(write.body, [&](std::string_view key) {
      return key.find("kubernetes.io/") != std::string_view::npos || key.find("troupe") != std::string_view::npos ||
             api::object_view(owner).annotations().contains(key);
    });
  }
  return sum;
}

/// Describes the end of a pod that never did any work. Returns an empty string for all other changes.
std::string early_failure(const api::object& before, const api::object* after, api::time_point now) {
  constexpr std::size_t message_bytes_max = 512;
  const bool is_released = after && before.controller_owner() && !after->controller_owner();
  if ((after && api::is_active(*after) && !is_released) || !api::is_active(before)) return {};
  const auto created = api::parse_time(api::string_at(before.metadata(), {"creationTimestamp"}));
  if (!created || now - *created > queueing::loop_backoff::quiet_period) return {};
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

std::uint64_t write_fingerprint(const json::object& content) { return content_hash(content, 1); }

loop_guard::history& loop_guard::history_of(const api::object& owner) {
  if (const auto known = by_uid_.find(owner.uid()); known != by_uid_.end()) {
    recent_.splice(recent_.begin(), recent_, known->second);
    auto& found = recent_.front();
    if (std::exchange(found.generation, owner.generation()) == owner.generation()) return found;
    // The annotations of a Deployment change its generation too, and the conflict may be about one of them.
    if (const auto spec = content_hash(owner.spec(), 1); spec != found.spec)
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
  if (const auto content = content_of(owner, write); content == last.content)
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

queueing::instant loop_guard::history::due(const api::object& owner, const step& write) const {
  if (creates_pod(write)) return replacements.due();
  const auto last = writes.find(target_of(write));
  const bool is_repeat =
      can_conflict(write) && last != writes.end() && last->second.content == content_of(owner, write);
  return is_repeat ? last->second.backoff.due() : queueing::instant::min();
}

std::optional<health::problem> loop_guard::throttle(const api::object& owner, plan& next, queueing::instant now) {
  if (!by_uid_.contains(owner.uid())) return std::nullopt;
  auto& known = history_of(owner);
  std::optional<health::problem> found;
  for (const auto& [target, last] : known.writes) {
    if (!last.backoff.is_looping(now)) continue;
    next.look_again_after(time_until(last.backoff.expiry(), now));
    found = {write_conflict_reason, "",
             fmt::format("another client or admission keeps changing {}; backing off", target),
             "Stop the other writer. Look in the object's managedFields, and at mutating webhooks and policies.", true};
  }
  if (known.replacements.is_looping(now)) {
    next.look_again_after(time_until(known.replacements.expiry(), now));
    found = {failing_pods_reason, "", "new pods keep failing, so they are replaced with a delay; " + known.pod_failure,
             "Correct the pod template or the node's settings. A change of the workload ends the delay.", true};
  }

  bool is_delayed = false, replaces_pods = false;
  for (auto& steps : next.batches) {
    // Later steps may depend on a delayed one. The owner's status must stay current.
    if (is_delayed)
      std::erase_if(steps, [&](const step& s) { return s.subresource != "status" || s.key != owner.key(); });
    std::erase_if(steps, [&](const step& write) {
      const auto due = found ? known.due(owner, write) : now;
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

} // namespace troupe::policies::controllers
