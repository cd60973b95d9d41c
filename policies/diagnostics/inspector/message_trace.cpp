#include "policies/diagnostics/inspector/message_trace.hpp"
#include "policies/api/time.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// Returns "informer/pods 17", "store 17 on host2", or "http" for a thread. An older node may omit the name.
std::string message_party_text(const std::optional<message_party>& party) {
  if (!party) return "-";
  auto out = party->name;
  if (party->id != 0) out += fmt::format("{}{}", out.empty() ? "" : " ", party->id);
  if (!party->node.empty()) out += fmt::format(" on {}", party->node);
  return out;
}

/// Keeps the difference of two reported times from overflowing.
std::int64_t bounded_clock_reading(std::int64_t reported) {
  constexpr std::int64_t limit = std::int64_t{1} << 61;
  return std::clamp(reported, -limit, limit);
}

} // namespace

message_timeline merge_messages(const node_results<message_report>& results,
                                std::chrono::system_clock::time_point now) {
  using std::chrono::nanoseconds;
  message_timeline out;
  for (const auto& node : results) {
    out.dropped += node.report.dropped.value_or(0);
    out.unseen += node.report.unseen.value_or(0);
    const auto node_now_ns = bounded_clock_reading(node.report.now_ns.value_or(0));
    for (auto message : node.report.messages) {
      const auto at = now - nanoseconds(node_now_ns - bounded_clock_reading(message.at_ns));
      message.at_ns = nanoseconds(at.time_since_epoch()).count();
      const auto time = api::format_micro_time(std::chrono::floor<api::duration>(at));
      out.entries.push_back({std::move(message), time, node.name});
    }
  }
  std::ranges::stable_sort(out.entries, {}, [](const timeline_entry& entry) { return entry.message.at_ns; });
  return out;
}

bool may_have_receivers(const node_results<message_report>& results) {
  // An older release does not report the number.
  return std::ranges::any_of(results, [](const node_result<message_report>& node) {
    return node.error.empty() && node.report.receivers.value_or(1) > 0;
  });
}

std::string timeline_entry_text(const timeline_entry& entry) {
  const auto& message = entry.message;
  std::string contents;
  for (const auto& object : message.objects)
    contents += " " + object;
  if (message.elements > 1) contents += fmt::format(" ({} objects)", message.elements);
  if (message.bytes > 0) contents += fmt::format(" {}B", message.bytes);
  const auto time_of_day = entry.time.substr(entry.time.find('T') + 1);
  return fmt::format("{} {:<12} {:<30} <- {:<30} {:<8} {:<40} waited {:>6} handled {:>6}{}\n", time_of_day, entry.node,
                     message_party_text(message.receiver), message_party_text(message.sender), message.kind,
                     message.type, message.waited_ns ? short_duration(*message.waited_ns) : "?",
                     short_duration(message.handled_ns.value_or(0)), contents);
}

std::uint32_t trace_rate(std::uint64_t requested, std::uint32_t rate_max) {
  constexpr std::uint64_t default_rate = 1'000;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(requested == 0 ? default_rate : requested, rate_max));
}

} // namespace troupe::policies::inspection
