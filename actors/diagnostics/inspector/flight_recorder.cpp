#include "actors/diagnostics/inspector/flight_recorder.hpp"
#include "actors/diagnostics/inspector/recording_files.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/vitals.hpp"
#include "policies/framework/health/problems/recording_not_saved.hpp"
#include <algorithm>
#include <caf/local_actor.hpp>
#include <spdlog/spdlog.h>
#include <thread>

namespace troupe::actors::inspector {

namespace {

namespace inspection = policies::inspection;

/// Copies only counters, because the table of actors is locked meanwhile.
std::vector<inspection::recording_candidate> recording_candidates(const caf::actor_system& system) {
  std::vector<inspection::recording_candidate> out;
  const auto now = stats_now_ns();
  probe_table::instance().for_each(system, [&](probe& p) {
    const std::uint64_t handled = p.handled, received = p.received, running_ns = p.running_ns(now);
    out.push_back({.actor = {.id = p.id,
                             .mailbox = received - std::min(received, handled),
                             .running_ns = running_ns,
                             .running_type = running_ns > 0 ? p.running_type.load() : ""},
                   .active_ns = running_ns > 0 ? now : p.advanced_ns.load()});
  });
  return out;
}

std::vector<inspection::slow_request_report> recorded_requests(environment& env) {
  auto out = api::decode_documents<inspection::slow_request_report>(env.steps().slow_requests(env.now()));
  for (auto& each : out)
    each.resource = each.path.substr(0, each.path.find('/'));
  return out;
}

} // namespace

std::map<std::uint64_t, std::string> actor_subjects(const caf::actor_system& system) {
  std::map<std::uint64_t, std::string> out;
  const auto known = vitals();
  probe_table::instance().for_each(system, [&](probe& p) {
    const auto found = known.find(p.id);
    if (const auto subject = p.subject.load())
      out[p.id] = *subject;
    else if (found != known.end() && !found->second.label.empty())
      out[p.id] = found->second.label;
    else
      out[p.id] = p.self->name();
  });
  return out;
}

inspection::flight_recording flight_recorder::capture(std::string_view reason, std::uint64_t culprit) const {
  auto candidates = recording_candidates(system_);
  auto names = actor_subjects(system_);
  const auto stalled = stalls.get();
  for (auto& each : candidates) {
    each.actor.name = names[each.actor.id];
    if (const auto found = stalled.find(each.actor.id); found != stalled.end()) each.actor.stall = found->second;
  }
  inspection::flight_recording out{.node = settings.node,
                                   .version = settings.version,
                                   .time = api::format_time(settings.env->now()),
                                   .reason = std::string(reason),
                                   .actor = names[culprit],
                                   .slow_requests = recorded_requests(*settings.env)};
  add_recorded_actors(out, std::move(candidates), culprit, [](std::uint64_t id) {
    return api::decode_documents<inspection::recent_message>(last_messages(id));
  });
  return out;
}

bool flight_recorder::save(std::string_view reason, std::uint64_t culprit) {
  if (is_saving_.exchange(true)) return false;
  try {
    std::string fault(reason);
    probe_table::instance().for_each(system_, [&](probe& p) {
      if (p.id == culprit) fault += p.self->name();
    });
    if (limiter_.admit(fault, std::chrono::nanoseconds(stats_now_ns()))) {
      std::promise<void> done;
      auto finished = done.get_future().share();
      // The thread is detached, because a hung disk must not keep the process from stopping.
      std::thread([self = shared_from_this(),
                   content = api::json::serialize(api::encode_document(capture(reason, culprit))),
                   result = std::move(done)]() mutable {
        self->write(content);
        result.set_value();
      }).detach();
      written_.set(std::move(finished));
      return true;
    }
  } catch (const std::exception& thrown) {
    settings.problems.record(health::recording_not_saved, {}, thrown.what());
  }
  is_saving_ = false;
  return false;
}

void flight_recorder::write(const std::string& content) {
  if (const auto id = or_error([&] { return write_recording(settings.data_dir, content); }))
    spdlog::info("inspector: recording_saved id={}", *id);
  else
    settings.problems.record(health::recording_not_saved, {}, id.error().message());
  is_saving_ = false;
}

void flight_recorder::await_saved(std::chrono::seconds timeout) const {
  if (const auto finished = written_.get(); finished.valid()) finished.wait_for(timeout);
}

} // namespace troupe::actors::inspector
