#include "actors/diagnostics/inspector/recording_queries.hpp"
#include "actors/diagnostics/inspector/flight_recorder.hpp"
#include "actors/diagnostics/inspector/recording_files.hpp"
#include "actors/framework/base/blocking_actor.hpp"
#include "actors/framework/base/probe.hpp"
#include "net/process/thread_stack.hpp"
#include "policies/text/strings.hpp"

namespace troupe::actors::inspector {

namespace {

constexpr std::string_view no_flight_recorder = "the node has no flight recorder";

using recording_reader_actor = caf::typed_actor<
    /// Runs its job, responds with JSON, and exits.
    caf::replies_to<call_atom>::with<std::string>>;

struct recording_reader_state {
  static inline const char* name = "recording_reader";
};

recording_reader_actor::behavior_type
recording_reader(stateful<recording_reader_state, recording_reader_actor::base>* self,
                 const std::function<json::object()>& job) {
  return {[=](call_atom) {
    auto response = json::serialize(job());
    self->quit();
    return response;
  }};
}

json::object recording_result(error_or<json::object> recording) {
  if (!recording) return error_result(recording.error().message());
  json::object out;
  out["recording"] = std::move(*recording);
  return out;
}

json::object list_recordings(const flight_recorder& recorder) {
  const auto ids = saved_recording_ids(recorder.settings.data_dir);
  if (!ids) return error_result(ids.error().message());
  json::object out;
  out["skipped"] = recorder.skipped.load();
  auto& list = out["recordings"].emplace_array();
  for (const auto id : *ids) {
    const auto saved = read_recording(recorder.settings.data_dir, id).value_or(json::object());
    list.push_back(json::object{{"id", id},
                                {"time", api::string_at(saved, {"time"})},
                                {"reason", api::string_at(saved, {"reason"}, "(unreadable)")},
                                {"actor", api::string_at(saved, {"actor"})}});
  }
  return out;
}

/// The disk may hang, so the number of threads is limited.
task<json::object> read_on_own_thread(inspector_state& state, caf::timespan timeout,
                                      std::function<json::object()> work) {
  constexpr long readers_max = 8;
  const auto recorder = state.config().flight;
  if (!recorder) co_return error_result(no_flight_recorder);
  if (recorder->readers.use_count() > readers_max)
    co_return error_result("too many requests are waiting for the node's disk; retry in a moment");
  // Copies of the job share one slot.
  const auto slot = std::make_shared<std::shared_ptr<int>>(recorder->readers);
  const std::function<json::object()> job = [slot, run = std::move(work)] { return run(); };
  const auto reader = spawn_blocking(*state.actor(), *recorder->settings.env, recording_reader, job);
  const auto result = co_await state.actor()->request(reader, timeout, call_atom::value).or_error();
  if (!result) co_return error_result("timed out reading from the node's disk; retry in a moment");
  co_return api::parse_or_empty(*result);
}

/// Lists all recordings if `id` is 0.
task<json::object> read_saved_recordings(inspector_state& state, std::uint64_t id) {
  return read_on_own_thread(state, std::chrono::seconds(2), [recorder = state.config().flight, id] {
    return id == 0 ? list_recordings(*recorder) : recording_result(read_recording(recorder->settings.data_dir, id));
  });
}

/// Returns the thread of a blocking actor whose handler has run for two seconds, or 0.
pid_t long_blocked_thread(const caf::actor_system& system, std::uint64_t id) {
  constexpr std::uint64_t running_ns_min = 2'000'000'000;
  pid_t found = 0;
  probe_table::instance().for_each(system, [&](probe& p) {
    if (p.id != id || !is_blocking_actor(*p.self)) return;
    if (p.running_ns(stats_now_ns()) >= running_ns_min) found = p.running_thread;
  });
  return found;
}

task<json::object> read_thread_stack(inspector_state& state, pid_t thread) {
  // The blocked actor has already used up two of the three seconds in which a node must respond.
  return read_on_own_thread(state, std::chrono::milliseconds(700), [thread]() -> json::object {
    const auto frames = net::process::stack_of(thread);
    if (!frames) return error_result(frames.error().message());
    json::object out;
    out["stack"] = json::array(frames->begin(), frames->end());
    return out;
  });
}

std::string_view recording_parameter(const json::object& parameters) { return api::string_at(parameters, {"id"}); }

} // namespace

task<json::object> report_recordings(inspector_state& state, const json::object&) {
  return read_saved_recordings(state, 0);
}

task<json::object> report_recording(inspector_state& state, const json::object& parameters) {
  if (!state.config().flight) co_return error_result(no_flight_recorder);
  const auto wanted = recording_parameter(parameters);
  if (wanted.empty() || wanted == "live") co_return recording_result(state.config().flight->capture("Live"));
  const auto id = text::parse_integer<std::uint64_t>(wanted).value_or(0);
  if (id == 0) co_return error_result("the ID of a recording must be a positive number or \"live\"");
  co_return co_await read_saved_recordings(state, id);
}

task<json::object> describe_with_stall(inspector_state& state, std::uint64_t id) {
  auto out = co_await state.local().describe_actor(id);
  if (!state.config().flight) co_return out;
  const auto stalls = state.config().flight->stalls.get();
  if (const auto found = stalls.find(id); found != stalls.end()) out["stall"] = found->second;
  if (const auto thread = long_blocked_thread(state.actor()->home_system(), id); thread != 0) {
    auto stack = co_await read_thread_stack(state, thread);
    out["thread"] = std::move(stack);
  }
  co_return out;
}

} // namespace troupe::actors::inspector
