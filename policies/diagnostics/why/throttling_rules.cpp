#include "policies/api/pod.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/log_errors.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

constexpr std::int64_t throttled_percent_min = 25;
/// Most applications use all the CPU that they can get while they start.
constexpr std::chrono::seconds startup_burst{20};

/// An error response, a wrong port and a lost TCP handshake do not depend on the container's speed.
bool is_slow_response(const evidence& pod, std::string_view message) {
  if (has_phrase(message, "connection refused")) return pod.listeners && pod.listeners.value().empty();
  return has_phrase(message, "timed out|deadline exceeded|did not complete") && !has_phrase(message, "dial tcp");
}

bool is_probe_failure_of(const reason& found, const evidence& pod, corev1::container_status status) {
  if (found.code == codes::killed_by_probe) return found.log && found.log.value().container == status.name();
  if (found.code != codes::unhealthy || status.ready() || !status.state().running()) return false;
  const auto path = fmt::format("{{{}}}", status.name());
  return std::ranges::any_of(pod.events, [&](corev1::event event) {
    return event.message() == found.text && event.involved_object().field_path().ends_with(path);
  });
}

void check_throttling(const evidence& e, corev1::container container, api::time_point now, std::vector<reason>& all) {
  const corev1::pod pod = e.object;
  const auto percent = throttled_percent(e, container).value_or(0);
  const auto limit = cpu_limit_of(pod, container);
  if (percent < throttled_percent_min || limit.empty()) return;
  const auto has_name = [&](auto each) { return each.name() == container.name(); };
  auto status = pod.status().container_statuses().find_if(has_name);
  if (!status) status = pod.status().init_container_statuses().find_if(has_name);
  reason found{name_of(e.object), codes::cpu_throttled,
               fmt::format("the CPU limit of {} throttles container {} in {}% of recent scheduling periods", limit,
                           container.name(), percent),
               current_observation("cgroup counters", e.object, now), std::string(pod.ns())};
  const auto probe = std::ranges::find_if(all, [&](const reason& each) {
    return each.object == found.object && each.ns == found.ns && is_probe_failure_of(each, e, status) &&
           is_slow_response(e, each.text);
  });
  if (probe != all.end()) {
    const bool is_killed = probe->code == codes::killed_by_probe;
    found.text += is_killed ? ", so it fails its probe and is restarted" : ", so it fails its probe";
    found.add_context("; " + probe->text);
    found.log = probe->log;
    if (is_killed) found.detail = details::killed_container;
  } else if (now - status.state().running().started_at().value_or(now) >= startup_burst) {
    found.detail = harmless;
  } else {
    return;
  }
  // The first of the deepest reasons is the root cause.
  if (std::ranges::find(all, found) == all.end()) all.insert(probe, std::move(found));
}

} // namespace

std::string_view cpu_limit_of(corev1::pod pod, corev1::container container) {
  return or_default(api::string_at(container.document(), {"resources", "limits", "cpu"}),
                    api::string_at(pod.spec().document(), {"resources", "limits", "cpu"}));
}

std::optional<std::int64_t> throttled_percent(const evidence& pod, corev1::container container) {
  const auto percent = api::int_at(pod.throttling, {container.name()}, -1);
  return percent >= 0 && percent <= 100 ? std::optional(percent) : std::nullopt;
}

void add_throttling_reasons(const evidence& pod, api::time_point now, std::vector<reason>& all) {
  if (pod.throttling.empty()) return;
  for (const auto container : api::init_and_regular_containers(corev1::pod(pod.object).spec()))
    check_throttling(pod, container, now, all);
}

} // namespace troupe::policies::inspection
