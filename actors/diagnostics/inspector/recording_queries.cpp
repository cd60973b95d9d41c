#include "actors/diagnostics/inspector/recording_queries.hpp"
#include "actors/diagnostics/inspector/flight_recorder.hpp"
#include "actors/diagnostics/inspector/recording_files.hpp"
#include "actors/framework/base/blocking_actor.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/blocking/blocking_call.hpp"
#include "net/process/thread_stack.hpp"
#include "policies/text/strings.hpp"

namespace troupe::actors::inspector {

namespace {

constexpr std::string_view no_flight_recorder = "the node has no flight recorder";
constexpr std::chrono::seconds recording_read_timeout{2};

/// Runs `read(recorder)` on its own thread. The disk may hang, so the number of these threads is limited.
template <class Report, class Read>
task<query_result<Report>> read_on_own_thread(inspector_state& state, caf::timespan timeout, Read read) {
  constexpr long readers_max = 8;
  const auto recorder = state.config().flight;
  if (!recorder) co_return inspection::query_failure(no_flight_recorder);
  if (recorder->readers.use_count() > readers_max)
    co_return inspection::query_failure("too many requests are waiting for the node's disk; retry in a moment");
  // Copies of the job share one slot.
  const auto slot = std::make_shared<std::shared_ptr<int>>(recorder->readers);
  const auto job = [slot, recorder, read]() -> error_or<Report> { return read(*recorder); };
  try {
    auto result = co_await blocking_call(state.actor()->core(), *recorder->settings.env, timeout, job);
    if (!result) co_return inspection::query_failure(result.error().message());
    co_return std::move(*result);
  } catch (const request_error&) {
    co_return inspection::query_failure("timed out reading from the node's disk; retry in a moment");
  } catch (const std::exception& thrown) {
    co_return inspection::query_failure(thrown.what());
  }
}

error_or<inspection::recording_list> list_recordings(const flight_recorder& recorder) {
  const auto& data_dir = recorder.settings.data_dir;
  const auto ids = saved_recording_ids(data_dir);
  if (!ids) return tl::make_unexpected(ids.error());
  inspection::recording_list out{.skipped = recorder.skipped.load()};
  for (const auto id : *ids)
    out.recordings.push_back(
        inspection::summarize_recording(id, read_recording(data_dir, id).value_or(json::object())));
  return out;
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

task<inspection::thread_report> read_thread_stack(inspector_state& state, pid_t thread) {
  // The blocked actor has already used up two of the three seconds in which a node must respond.
  constexpr std::chrono::milliseconds timeout{700};
  const auto read = [thread](const flight_recorder&) { return net::process::stack_of(thread); };
  auto frames = co_await read_on_own_thread<std::vector<std::string>>(state, timeout, read);
  if (!frames) co_return inspection::thread_report{.error = frames.error().message};
  co_return inspection::thread_report{.stack = std::move(*frames)};
}

} // namespace

task<query_result<inspection::recording_list>> report_recordings(inspector_state& state) {
  return read_on_own_thread<inspection::recording_list>(state, recording_read_timeout, list_recordings);
}

task<query_result<inspection::recording_report>> report_recording(inspector_state& state,
                                                                  inspection::recording_query query) {
  const auto& recorder = state.config().flight;
  if (!recorder) co_return inspection::query_failure(no_flight_recorder);
  if (query.id.empty() || query.id == "live")
    co_return inspection::recording_report{api::encode_document(recorder->capture("Live"))};
  const auto id = text::parse_integer<std::uint64_t>(query.id).value_or(0);
  if (id == 0) co_return inspection::query_failure("the ID of a recording must be a positive number or \"live\"");
  const auto read = [id](const flight_recorder& source) { return read_recording(source.settings.data_dir, id); };
  auto saved = co_await read_on_own_thread<json::object>(state, recording_read_timeout, read);
  if (!saved) co_return tl::make_unexpected(saved.error());
  co_return inspection::recording_report{std::move(*saved)};
}

task<query_result<inspection::actor_details>> describe_with_stall(inspector_state& state, std::uint64_t id) {
  auto details = co_await state.local().describe_actor(id);
  if (!details || !state.config().flight) co_return details;
  const auto stalls = state.config().flight->stalls.get();
  if (const auto found = stalls.find(id); found != stalls.end()) details->stall = found->second;
  if (const auto thread = long_blocked_thread(state.actor()->home_system(), id); thread != 0)
    details->thread = co_await read_thread_stack(state, thread);
  co_return details;
}

} // namespace troupe::actors::inspector
