#include "policies/diagnostics/why/findings.hpp"
#include "policies/api/conditions.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// The kubelet records these in addition to the event that has the cause.
bool is_retry(corev1::event event) {
  return event.reason() == "BackOff" || event.message() == "Error: ErrImagePull" ||
         event.message() == "Error: ImagePullBackOff";
}

bool is_failure(corev1::event event) { return event.reason() == "Failed" && !is_retry(event); }

template <class Predicate> corev1::event newest_warning(const evidence& e, Predicate accepts) {
  corev1::event newest;
  for (const corev1::event event : e.events)
    if (event.type() == "Warning" && accepts(event) && last_seen(event) >= last_seen(newest)) newest = event;
  return newest;
}

} // namespace

void findings::add(std::string_view code, std::string text, std::optional<log_source> log) {
  ++count_;
  reason found{name_of(subject.object), std::string(code), std::move(text),
               std::string(api::object_view(subject.object).ns()), std::move(log)};
  if (std::ranges::find(all_, found) == all_.end()) all_.push_back(std::move(found));
}

void findings::add(metav1::condition condition, std::string_view prefix) {
  const auto fallback = fmt::format("the condition {} is {}", condition.type(), condition.status());
  add(or_default(condition.reason(), condition.type()),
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
  if (newest) add(newest.reason(), std::string(newest.message()));
}

api::time_point last_seen(corev1::event event) noexcept {
  return std::max({event.last_timestamp(), event.event_time(), event.series().last_observed_time()})
      .value_or(api::time_point());
}

bool has_condition(const api::json::object& object, std::string_view type, std::string_view status) {
  return api::find_condition(conditions_of(object), type).status() == status;
}

} // namespace troupe::policies::inspection
