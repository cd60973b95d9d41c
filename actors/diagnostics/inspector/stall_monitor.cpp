#include "actors/diagnostics/inspector/stall_monitor.hpp"
#include "actors/diagnostics/inspector/flight_recorder.hpp"
#include "actors/framework/base/blocking_actor.hpp"
#include "actors/framework/base/crash_signal.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/trace.hpp"
#include "net/process/thread_stack.hpp"
#include "policies/diagnostics/inspector/actor_stalls.hpp"
#include "policies/framework/health/problems/actor_crashed.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::inspector {

namespace {

namespace inspection = policies::inspection;

std::chrono::nanoseconds thread_cpu_time(pthread_t thread) {
  clockid_t id{};
  timespec used{};
  if (::pthread_getcpuclockid(thread, &id) != 0 || ::clock_gettime(id, &used) != 0) return {};
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

/// glibc has no function for this before 2.42. Linux encodes the ID in that of the thread's CPU clock.
pid_t kernel_id_of(pthread_t thread) {
  clockid_t id{};
  return ::pthread_getcpuclockid(thread, &id) == 0 ? ~(id >> 3) : 0;
}

/// The state of the monitor's thread.
class stall_watch {
public:
  stall_watch(handover_scheduler& threads, flight_recorder& recorder)
      : threads_(threads), recorder_(recorder), cpu_times_(threads.num_workers()) {}

  /// The tracker counts time only for actors in the previous sample, so a longer wait after an empty one is safe.
  [[nodiscard]] std::chrono::milliseconds delay() const {
    return inspection::stall_tracker::interval * (is_idle_ ? 2 : 1);
  }

  void check() {
    const auto activity = threads_.activity();
    const bool has_idle_thread = std::ranges::any_of(activity, [](const auto& each) { return each.actor == 0; });
    const auto busy = sample(activity);
    is_idle_ = busy.empty();
    const auto found = tracker_.observe(busy, has_idle_thread);
    if (found.empty() && ongoing_.empty()) return;
    report(found);
    publish();
    // A recording has all current stalls. If it is too early for one, the next check tries again.
    bool is_saved = false;
    for (auto& [id, each] : ongoing_) {
      if (!each.lacks_recording()) continue;
      is_saved = is_saved || recorder_.save(each.problem.reason, id);
      each.is_recorded = is_saved;
    }
  }

private:
  struct episode {
    inspection::actor_stall stall;
    health::problem problem;
    inspection::thread_report stack{};
    bool is_recorded = false;

    [[nodiscard]] bool lacks_recording() const { return !is_recorded && stall.needs_recording(); }
  };

  pthread_t handle_of(std::size_t thread) { return threads_.worker_by_id(thread)->get_thread().native_handle(); }

  std::vector<inspection::actor_progress> sample(const std::vector<policies::worker_activity>& activity) {
    std::map<std::uint64_t, inspection::actor_progress> on_threads;
    for (std::size_t i = 0; i < activity.size(); ++i) {
      if (activity[i].actor == 0) continue;
      const auto total = thread_cpu_time(handle_of(i));
      auto& entry = on_threads[activity[i].actor];
      entry.thread = i;
      entry.thread_cpu = std::chrono::floor<std::chrono::milliseconds>(total - std::exchange(cpu_times_[i], total));
      entry.is_runnable = net::process::is_runnable(kernel_id_of(handle_of(i)));
    }
    const auto paused = paused_actors();
    std::vector<inspection::actor_progress> out;
    probe_table::instance().for_each(threads_.system(), [&](probe& p) {
      const auto found = on_threads.find(p.id);
      auto each = found == on_threads.end() ? inspection::actor_progress() : found->second;
      each.id = p.id;
      each.handled = p.handled;
      each.mailbox = std::max(p.received.load(), each.handled) - each.handled;
      each.paused = paused.contains(p.id);
      if (!each.thread && !each.paused && each.mailbox == 0) return;
      each.has_own_thread = is_blocking_actor(*p.self);
      if (p.running_since_ns != 0) each.message_type = p.running_type;
      out.push_back(each);
    });
    return out;
  }

  void report(const std::vector<inspection::actor_stall>& found) {
    const auto& settings = recorder_.settings;
    auto before = std::exchange(ongoing_, {});
    std::map<std::uint64_t, std::string> subjects;
    for (const auto& stall : found) {
      const auto id = stall.actor.id;
      if (const auto known = before.find(id); known != before.end() && known->second.stall.kind == stall.kind) {
        auto& same = ongoing_.insert(before.extract(known)).position->second;
        same.stall = stall;
        same.problem = inspection::stall_problem(stall, same.problem.subject, settings.node);
        continue;
      }
      if (subjects.empty()) subjects = actor_subjects(threads_.system());
      ongoing_.emplace(id, episode{stall, inspection::stall_problem(stall, subjects[id], settings.node)});
    }
    // Actors can share a subject, so clearing comes first.
    for (const auto& [id, ended] : before) {
      settings.problems.clear(ended.problem.kind, ended.problem.subject);
      if (ended.lacks_recording()) ++recorder_.skipped;
    }
    for (const auto& [id, each] : ongoing_)
      settings.problems.raise(each.problem);
  }

  inspection::thread_report read_stack(std::uint64_t actor, std::size_t thread) {
    if (threads_.activity()[thread].actor != actor) return {};
    const auto frames = net::process::stack_of(kernel_id_of(handle_of(thread)));
    if (!frames) return {.error = frames.error().message()};
    spdlog::warn("inspector: stuck_handler actor={} stack={:?}", actor, text::join(*frames, " < "));
    return {.stack = *frames};
  }

  void publish() {
    std::map<std::uint64_t, inspection::stall_report> reports;
    for (auto& [id, each] : ongoing_) {
      const auto thread = each.stall.actor.thread;
      if (each.stall.kind == inspection::stall_kind::stuck_handler && thread && each.stack.empty())
        each.stack = read_stack(id, *thread);
      reports[id] = {each.stack, std::string(each.problem.reason), each.problem.cause};
    }
    recorder_.stalls.set(std::move(reports));
  }

  handover_scheduler& threads_;
  flight_recorder& recorder_;
  std::vector<std::chrono::nanoseconds> cpu_times_;
  inspection::stall_tracker tracker_;
  std::map<std::uint64_t, episode> ongoing_;
  bool is_idle_ = false;
};

void watch_for_stalls(const std::stop_token& stop, handover_scheduler* threads,
                      const std::shared_ptr<flight_recorder>& recorder, int speedup) {
  std::promise<void> stopping;
  const auto stopped = stopping.get_future();
  const std::stop_callback on_stop(stop, [&] { stopping.set_value(); });
  stall_watch watch(*threads, *recorder);
  while (stopped.wait_for(watch.delay() / speedup) == std::future_status::timeout) {
    try {
      watch.check();
    } catch (const std::exception& thrown) {
      spdlog::error("inspector: stall_check_failed error={:?}", std::string_view(thrown.what()));
    }
  }
  recorder->await_saved(std::chrono::seconds(2)); // A crash may be the reason why the process stops.
}

} // namespace

stall_monitor::stall_monitor(caf::actor_system& system, const std::shared_ptr<flight_recorder>& recorder, int speedup)
    : thread_(watch_for_stalls, &dynamic_cast<handover_scheduler&>(system.scheduler()), recorder, speedup),
      crash_subscription_(crash_signal().subscribe([recorder] {
        if (!recorder->save(health::actor_crashed.reason, current_actor())) ++recorder->skipped;
      })) {}

} // namespace troupe::actors::inspector
