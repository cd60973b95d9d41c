#include "policies/diagnostics/why/findings.hpp"
#include "policies/api/conditions.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/framework/events/causes.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// The kubelet records these in addition to the event that has the cause.
bool is_retry(corev1::event event) {
  return event.reason() == codes::back_off || event.message() == "Error: ErrImagePull" ||
         event.message() == "Error: ImagePullBackOff";
}

bool is_failure(corev1::event event) { return event.reason() == codes::failed && !is_retry(event); }

template <class Predicate> corev1::event newest_warning(const evidence& e, Predicate accepts) {
  corev1::event newest;
  for (const corev1::event event : e.events)
    if (event.type() == "Warning" && accepts(event) && last_seen(event) >= last_seen(newest)) newest = event;
  return newest;
}

} // namespace

void findings::add(observation seen, std::string_view code, std::string text, std::optional<log_source> log) {
  add_detailed(std::move(seen), code, {}, std::move(text), std::move(log));
}

void findings::add_detailed(observation seen, std::string_view code, std::string_view detail, std::string text,
                            std::optional<log_source> log) {
  append({name_of(subject.object),
          std::string(code),
          std::move(text),
          std::move(seen),
          std::string(api::object_view(subject.object).ns()),
          std::move(log),
          {},
          std::string(detail)});
}

void findings::append(reason found) {
  ++count_;
  has_problem_ = has_problem_ || !is_notice(found);
  if (std::ranges::find(all_, found) == all_.end()) all_.push_back(std::move(found));
}

void findings::add(corev1::event event) {
  add_detailed(event_observation(event), event.reason(), cause_of(event.reason(), event.message()),
               std::string(event.message()));
}

void findings::add(metav1::condition condition, std::string_view prefix) {
  const auto fallback = fmt::format("the condition {} is {}", condition.type(), condition.status());
  add_detailed(condition_observation(subject.object, condition, now), or_default(condition.reason(), condition.type()),
               cause_of(condition.reason(), condition.message()),
               fmt::format("{}{}", prefix, or_default(condition.message(), fallback)));
}

bool findings::add_condition(std::string_view type, std::string_view status) {
  const auto condition = api::find_condition(conditions_of(subject.object), type);
  if (condition.status() != status) return false;
  add(condition);
  return true;
}

void findings::add_warning(std::span<const std::string_view> ignored) {
  auto newest = newest_warning(
      subject, [&](corev1::event event) { return std::ranges::find(ignored, event.reason()) == ignored.end(); });
  if (is_retry(newest))
    if (const auto failure = newest_warning(subject, is_failure)) newest = failure;
  if (newest) add(newest);
}

observation findings::spec(std::string_view others) const {
  auto out = current("spec");
  if (!others.empty()) out.source.append(", and ").append(others);
  return out;
}

observation findings::node_state() const {
  if (subject.node.empty()) return {"the list of Nodes", now};
  const auto ready = api::find_condition(conditions_of(subject.node), "Ready");
  return ready ? condition_observation(subject.node, ready, now) : current_observation("status", subject.node, now);
}

std::string_view cause_of(std::string_view code, std::string_view message) {
  const auto first_of = [message](std::initializer_list<causes::cause> candidates) {
    const auto* found = std::ranges::find_if(candidates, [&](const auto& each) { return each.is_in(message); });
    return found == candidates.end() ? std::string_view() : found->id;
  };
  if ((code == codes::failed_mount || code == codes::denied || code == codes::failed) &&
      causes::pod_certificate.is_in(message))
    return causes::pod_certificate.id;
  // Devices are checked last, so a node that lacks them satisfies everything else.
  constexpr causes::cause no_device{details::no_device, "cannot allocate all claims"};
  if (code == codes::unschedulable && no_device.is_in(message))
    return first_of({{details::device_taint, "has a taint that is not tolerated"}, no_device});
  if (code == codes::unschedulable)
    return first_of({causes::unbound_claim, causes::unusable_claim, causes::insufficient, causes::host_port,
                     causes::anti_affinity, causes::others_anti_affinity, causes::pod_affinity, causes::topology_spread,
                     causes::volume_affinity, causes::no_volume, causes::node_features, causes::node_affinity,
                     causes::cordoned_nodes, causes::too_many_pods, causes::taint});
  if (code == codes::failed || code == codes::create_container_config_error)
    return first_of({causes::image_pull, causes::root_user, causes::root_image, causes::device_plugin});
  if (code == codes::killing) return first_of({causes::liveness_kill, causes::startup_kill});
  if (code == codes::unhealthy) return first_of({causes::liveness_probe, causes::startup_probe});
  // Any controller can pass on a rejection by the API server.
  return first_of({causes::quota_exceeded, causes::quota_needs_requests, causes::store_full, causes::pod_security,
                   causes::webhook_call, causes::service_account, causes::missing_request});
}

api::time_point last_write(const api::json::object& object) {
  api::time_point latest;
  for (const auto entry : metav1::object_meta(api::find(object, {"metadata"})).managed_fields())
    latest = std::max(latest, entry.time().value_or(latest));
  return latest;
}

bool has_condition(const api::json::object& object, std::string_view type, std::string_view status) {
  return api::find_condition(conditions_of(object), type).status() == status;
}

} // namespace troupe::policies::inspection
