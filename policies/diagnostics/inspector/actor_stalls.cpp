#include "policies/diagnostics/inspector/actor_stalls.hpp"
#include "policies/framework/health/problems/actor_paused.hpp"
#include "policies/framework/health/problems/actor_slow.hpp"
#include "policies/framework/health/problems/handler_stuck.hpp"
#include "policies/framework/health/problems/mailbox_stalled.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

constexpr std::uint64_t slow_backlog_min = 10, slow_messages_per_sample_max = 40;

std::string stall_predicate(const actor_stall& stall) {
  const auto elapsed = std::chrono::floor<std::chrono::seconds>(stall.duration).count();
  if (stall.kind == stall_kind::paused) return "is paused";
  if (stall.kind == stall_kind::stalled_mailbox) return fmt::format("has handled no message for {}s", elapsed);
  if (stall.kind == stall_kind::slow_mailbox)
    return fmt::format("has been behind for {}s, although it is not short of CPU", elapsed);
  if (*stall.actor.message_type == '\0') return fmt::format("has been stuck for {}s", elapsed);
  return fmt::format("has been stuck for {}s in its handler for {}", elapsed, stall.actor.message_type);
}

} // namespace

bool actor_stall::needs_recording() const {
  if (kind == stall_kind::paused) return actor.mailbox > 0 && duration >= stall_tracker::handler_limit;
  return kind != stall_kind::slow_mailbox;
}

void stall_tracker::history::advance(const actor_progress& now, bool has_idle_thread) {
  constexpr std::chrono::milliseconds none{0};
  const bool is_same = now.paused == last.paused && (now.paused || now.handled == last.handled);
  const bool is_blocked = now.thread && !now.is_runnable && now.thread_cpu < interval / 100;
  const bool is_passed_over = !now.thread && has_idle_thread;
  // On an overloaded host, a handler that computes gets up to six times as long.
  const auto spent = is_blocked ? interval : std::clamp(now.thread_cpu, interval / 6, interval);
  const bool is_slow = !now.paused && now.mailbox >= slow_backlog_min && (is_blocked || is_passed_over) &&
                       now.handled - last.handled <= slow_messages_per_sample_max;
  unchanged = is_same ? unchanged + interval : none;
  in_handler = now.handled == last.handled && now.thread && now.thread == last.thread ? in_handler + spent : none;
  unserved = is_same ? unserved + (is_passed_over ? interval : none) : none;
  behind = is_slow ? behind + interval : none;
  last = now;
}

std::vector<actor_stall> stall_tracker::observe(const std::vector<actor_progress>& sample, bool has_idle_thread) {
  std::vector<actor_stall> out;
  std::map<std::uint64_t, history> next;
  for (const auto& each : sample) {
    if (each.has_own_thread && !each.paused) continue;
    auto& seen = next[each.id];
    seen.last = each;
    if (const auto known = actors_.find(each.id); known != actors_.end()) {
      seen = known->second;
      seen.advance(each, has_idle_thread);
    }
    if (seen.in_handler >= handler_limit)
      out.push_back({stall_kind::stuck_handler, each, seen.unchanged});
    else if (each.paused)
      out.push_back({stall_kind::paused, each, seen.unchanged});
    else if (seen.unserved >= mailbox_limit)
      out.push_back({stall_kind::stalled_mailbox, each, seen.unchanged});
    else if (seen.behind >= mailbox_limit)
      out.push_back({stall_kind::slow_mailbox, each, seen.behind});
  }
  actors_ = std::move(next);
  return out;
}

health::problem stall_problem(const actor_stall& stall, std::string_view subject, std::string_view node) {
  const auto& entry = stall.kind == stall_kind::paused            ? health::actor_paused
                      : stall.kind == stall_kind::stuck_handler   ? health::handler_stuck
                      : stall.kind == stall_kind::stalled_mailbox ? health::mailbox_stalled
                                                                  : health::actor_slow;
  const auto& actor = stall.actor;
  health::problem out(entry, subject,
                      fmt::format("actor {} on {} {}, with {} message{} in its mailbox", actor.id, node,
                                  stall_predicate(stall), actor.mailbox, actor.mailbox == 1 ? "" : "s"));
  out.fix = text::replace_all(entry.fix, "ACTOR", fmt::format("{} --node {}", actor.id, node));
  return out;
}

} // namespace troupe::policies::inspection
