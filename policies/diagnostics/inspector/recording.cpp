#include "policies/diagnostics/inspector/recording.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

constexpr std::size_t recorded_actors_shown = 5;

std::string recorded_duration(std::int64_t count, std::uint64_t unit_ns = 1) {
  return short_duration(static_cast<std::uint64_t>(std::max<std::int64_t>(count, 0)) * unit_ns);
}

std::string recorded_stall_text(const stall_report& stall) {
  auto out = fmt::format("{}: {}\n", stall.reason, stall.cause);
  for (const auto& frame : stall.thread.stack.value_or(std::vector<std::string>()))
    out += fmt::format("  at {}\n", frame);
  if (!stall.thread.error.empty()) out += fmt::format("  No stack: {}\n", stall.thread.error);
  return out;
}

std::string recorded_actor_text(const recorded_actor& actor) {
  auto out = fmt::format("\n{} (actor {}), mailbox {}\n", actor.name, actor.id, actor.mailbox);
  if (actor.stall) out += recorded_stall_text(*actor.stall);
  cells rows{{"AGE", "SENDER", "QUEUE", "HANDLER", "MESSAGE"}};
  for (const auto& each : actor.last_messages)
    rows.push_back({short_duration(each.age_ns), each.sender_name, short_duration(each.queue_ns),
                    short_duration(each.handler_ns), each.type});
  if (actor.running_ns > 0) rows.push_back({"running", "-", "-", short_duration(actor.running_ns), actor.running_type});
  return rows.size() > 1 ? out + rendered(rows) : out;
}

std::string recorded_requests_text(const std::vector<slow_request_report>& requests) {
  if (requests.empty()) return "\nNo slow requests.\n";
  cells rows{{"AGE", "DURATION", "VERB", "OBJECT", "SLOWEST PHASE"}};
  for (const auto& each : requests)
    rows.push_back({recorded_duration(each.age_ms, 1'000'000), recorded_duration(each.duration_ns), each.verb,
                    each.path, each.slowest});
  return "\nSlow requests\n" + rendered(rows);
}

} // namespace

bool recording_limiter::admit(const std::string& fault, std::chrono::nanoseconds now) {
  const std::chrono::seconds gap(fault == last_fault_ ? 600 : 30);
  if (last_time_ && now - *last_time_ < gap) return false;
  last_fault_ = fault;
  last_time_ = now;
  return true;
}

void add_recorded_actors(flight_recording& recording, std::vector<recording_candidate> candidates,
                         std::uint64_t culprit,
                         const std::function<std::vector<recent_message>(std::uint64_t)>& read_messages) {
  std::ranges::sort(candidates, std::greater<>(), [culprit](const recording_candidate& each) {
    return std::tuple(each.actor.id == culprit, each.actor.stall.has_value(), each.active_ns);
  });
  recording.omitted_actors = candidates.size();
  auto bytes = api::json::serialize(api::encode_document(recording)).size();
  for (auto& each : candidates) {
    each.actor.last_messages = read_messages(each.actor.id);
    bytes += api::json::serialize(api::encode_document(each.actor)).size() + 1;
    if (bytes > recording_bytes_max) break;
    recording.actors.push_back(std::move(each.actor));
    --recording.omitted_actors;
  }
}

recording_summary summarize_recording(std::uint64_t id, const api::json::object& saved) {
  auto out =
      api::decode_document<recording_summary>(saved); // A recording has all keys of its summary, except for the ID.
  out.id = id;
  if (out.reason.empty()) out.reason = "(unreadable)";
  return out;
}

std::string recording_list_text(const node_results<recording_list>& results) {
  cells rows{{"NODE", "ID", "TIME", "REASON", "ACTOR"}};
  std::string notes;
  for (const auto& node : results) {
    for (const auto& each : node.report.recordings)
      rows.push_back({node.name, std::to_string(each.id), each.time, each.reason, each.actor});
    if (!node.error.empty()) notes += fmt::format("The recordings of {} are unknown: {}\n", node.name, node.error);
    if (const auto skipped = node.report.skipped; skipped > 0)
      notes += fmt::format("Recordings that {} skipped because it had just begun another: {}\n", node.name, skipped);
  }
  const std::string none = "No saved recordings found. 'troupe inspect recording live' shows the current one.\n";
  return kubectl::printable((rows.size() > 1 ? rendered(rows) : none) + notes);
}

std::string recording_text(const flight_recording& recording, std::string_view actor) {
  auto out = fmt::format("Recording of {} at {} ({})\n", recording.node, recording.time, recording.reason);
  const auto& all = recording.actors;
  std::size_t shown = 0;
  for (const auto& each : all) {
    const bool is_selected = each.name == actor || std::to_string(each.id) == actor;
    if (actor.empty() ? shown >= recorded_actors_shown : !is_selected) continue;
    out += recorded_actor_text(each);
    ++shown;
  }
  if (actor.empty()) out += recorded_requests_text(recording.slow_requests);
  if (!actor.empty() && shown == 0) out += fmt::format("This recording has no actor \"{}\".\n", actor);
  if (actor.empty() && shown < all.size())
    out += fmt::format("\nActors shown: {} of {}. Select one with --actor, or all with -o yaml.\n", shown, all.size());
  if (recording.omitted_actors > 0 && (actor.empty() || shown == 0))
    out +=
        fmt::format("Less recently active actors that did not fit into the recording: {}.\n", recording.omitted_actors);
  return kubectl::printable(out);
}

} // namespace troupe::policies::inspection
