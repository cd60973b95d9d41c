#include "policies/diagnostics/inspector/recording.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

constexpr std::size_t recorded_actors_shown = 5;

std::string recorded_word(const api::json::value& item, std::string_view key) {
  return std::string(api::string_at(item, {key}));
}

std::string recorded_duration(const api::json::value& item, std::string_view key, std::uint64_t unit_ns = 1) {
  return short_duration(static_cast<std::uint64_t>(std::max<std::int64_t>(api::int_at(item, {key}), 0)) * unit_ns);
}

std::string recorded_actor_text(const api::json::value& actor) {
  auto out = fmt::format("\n{} (actor {}), mailbox {}\n", recorded_word(actor, "name"), api::int_at(actor, {"id"}),
                         api::int_at(actor, {"mailbox"}));
  if (const auto* stall = api::find(actor, {"stall"})) {
    out += fmt::format("{}: {}\n", recorded_word(*stall, "reason"), recorded_word(*stall, "cause"));
    for (const auto& frame : api::strings_at(*stall, {"stack"}))
      out += fmt::format("  at {}\n", frame);
    if (const auto problem = recorded_word(*stall, "stackError"); !problem.empty())
      out += fmt::format("  No stack: {}\n", problem);
  }
  cells rows{{"AGE", "SENDER", "QUEUE", "HANDLER", "MESSAGE"}};
  for (const auto& each : api::list_at(actor, {"lastMessages"}))
    rows.push_back({recorded_duration(each, "ageNs"), recorded_word(each, "senderName"),
                    recorded_duration(each, "queueNs"), recorded_duration(each, "handlerNs"),
                    recorded_word(each, "type")});
  if (api::int_at(actor, {"runningNs"}) > 0)
    rows.push_back({"running", "-", "-", recorded_duration(actor, "runningNs"), recorded_word(actor, "runningType")});
  return rows.size() > 1 ? out + rendered(rows) : out;
}

std::string recorded_requests_text(const api::json::array& requests) {
  if (requests.empty()) return "\nNo slow requests.\n";
  cells rows{{"AGE", "DURATION", "VERB", "OBJECT", "SLOWEST PHASE"}};
  for (const auto& each : requests)
    rows.push_back({recorded_duration(each, "ageMs", 1'000'000), recorded_duration(each, "durationNs"),
                    recorded_word(each, "verb"), recorded_word(each, "path"), recorded_word(each, "slowest")});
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

std::string recording_list_text(const api::json::object& response) {
  cells rows{{"NODE", "ID", "TIME", "REASON", "ACTOR"}};
  std::string notes;
  for (const auto& node : api::list_at(response, {"nodes"})) {
    const auto name = recorded_word(node, "name");
    for (const auto& each : api::list_at(node, {"recordings"}))
      rows.push_back({name, std::to_string(api::int_at(each, {"id"})), recorded_word(each, "time"),
                      recorded_word(each, "reason"), recorded_word(each, "actor")});
    if (const auto problem = recorded_word(node, "error"); !problem.empty())
      notes += fmt::format("The recordings of {} are unknown: {}\n", name, problem);
    if (const auto skipped = api::int_at(node, {"skipped"}); skipped > 0)
      notes += fmt::format("Recordings that {} skipped because it had just begun another: {}\n", name, skipped);
  }
  const std::string none = "No saved recordings found. 'troupe inspect recording live' shows the current one.\n";
  return kubectl::printable((rows.size() > 1 ? rendered(rows) : none) + notes);
}

std::string recording_text(const api::json::object& recording, std::string_view actor) {
  auto out = fmt::format("Recording of {} at {} ({})\n", api::string_at(recording, {"node"}),
                         api::string_at(recording, {"time"}), api::string_at(recording, {"reason"}));
  const auto& all = api::list_at(recording, {"actors"});
  std::size_t shown = 0;
  for (const auto& each : all) {
    const bool is_selected = recorded_word(each, "name") == actor || std::to_string(api::int_at(each, {"id"})) == actor;
    if (actor.empty() ? shown >= recorded_actors_shown : !is_selected) continue;
    out += recorded_actor_text(each);
    ++shown;
  }
  if (actor.empty()) out += recorded_requests_text(api::list_at(recording, {"slowRequests"}));
  if (!actor.empty() && shown == 0) out += fmt::format("This recording has no actor \"{}\".\n", actor);
  if (actor.empty() && shown < all.size())
    out += fmt::format("\nActors shown: {} of {}. Select one with --actor, or all with -o yaml.\n", shown, all.size());
  if (const auto omitted = api::int_at(recording, {"omittedActors"}); omitted > 0 && (actor.empty() || shown == 0))
    out += fmt::format("Less recently active actors that did not fit into the recording: {}.\n", omitted);
  return kubectl::printable(out);
}

} // namespace troupe::policies::inspection
