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

struct recorded_actor {
  std::uint64_t id, mailbox, running_ns;
  const char* running_type;
  std::int64_t active_ns;
};

std::vector<recorded_actor> recorded_actors(const caf::actor_system& system) {
  std::vector<recorded_actor> out;
  const auto now = stats_now_ns();
  probe_table::instance().for_each(system, [&](probe& p) {
    const std::uint64_t handled = p.handled, received = p.received, running_ns = p.running_ns(now);
    out.push_back({p.id, received - std::min(received, handled), running_ns, p.running_type.load(),
                   running_ns > 0 ? now : p.advanced_ns.load()});
  });
  return out;
}

/// Adds each request's resource, because the support bundle omits the path.
api::json::array recorded_requests(environment& env) {
  auto out = env.steps().slow_requests(env.now());
  for (auto& each : out) {
    const std::string path(api::string_at(each, {"path"}));
    each.as_object()["resource"] = path.substr(0, path.find('/'));
  }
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

api::json::object flight_recorder::capture(std::string_view reason, std::uint64_t culprit) const {
  auto all = recorded_actors(system_);
  auto names = actor_subjects(system_);
  const auto stalled = stalls.get();
  std::ranges::sort(all, std::greater<>(), [&](const recorded_actor& each) {
    return std::tuple(each.id == culprit, stalled.contains(each.id), each.active_ns);
  });
  api::json::object out{
      {"node", settings.node}, {"version", settings.version}, {"time", api::format_time(settings.env->now())},
      {"reason", reason},      {"actor", names[culprit]},     {"omittedActors", all.size()}};
  out["slowRequests"] = recorded_requests(*settings.env);
  auto& kept = out["actors"].emplace_array();
  auto bytes = api::json::serialize(out).size();
  for (const auto& each : all) {
    api::json::object entry{{"id", each.id}, {"name", names[each.id]}, {"mailbox", each.mailbox}};
    if (each.running_ns > 0) {
      entry["runningNs"] = each.running_ns;
      entry["runningType"] = each.running_type;
    }
    if (const auto found = stalled.find(each.id); found != stalled.end()) entry["stall"] = found->second;
    entry["lastMessages"] = last_messages(each.id);
    bytes += api::json::serialize(entry).size() + 1;
    if (bytes > policies::inspection::recording_bytes_max) break;
    kept.push_back(std::move(entry));
  }
  out.at("omittedActors") = all.size() - kept.size();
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
      std::thread([self = shared_from_this(), content = api::json::serialize(capture(reason, culprit)),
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
