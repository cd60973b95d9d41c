#include "policies/diagnostics/why/observation.hpp"
#include "policies/diagnostics/why/why.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// Any client that may write an object chooses these names.
std::string bounded_name(std::string_view name) {
  constexpr std::size_t bytes_max = 128;
  return text::valid_utf8(text::first_bytes(name, bytes_max));
}

} // namespace

observation event_observation(corev1::event event) {
  auto source = "Event " + bounded_name(event.reason());
  const auto component = event.source().component().empty() ? event.reporting_component() : event.source().component();
  if (!component.empty()) source += " from " + bounded_name(component);
  if (const auto count = std::max<std::int64_t>(event.count(), event.series().count()); count > 1)
    source += fmt::format(", {} times", count);
  return {std::move(source), last_seen(event)};
}

observation condition_observation(const api::json::object& object, metav1::condition condition, api::time_point now) {
  return {fmt::format("the condition {}={} of {}", bounded_name(condition.type()), bounded_name(condition.status()),
                      name_of(object)),
          api::parse_time(api::string_at(condition.document(), {"lastTransitionTime"})).value_or(now)};
}

observation current_observation(std::string_view part, const api::json::object& object, api::time_point now) {
  return {fmt::format("the {} of {}", part, name_of(object)), now};
}

std::string observation_text(const observation& seen) {
  return fmt::format("{}, at {}", seen.source, api::format_time(seen.time));
}

api::time_point last_seen(corev1::event event) noexcept {
  return std::max({event.last_timestamp(), event.event_time(), event.series().last_observed_time()})
      .value_or(api::time_point());
}

} // namespace troupe::policies::inspection
