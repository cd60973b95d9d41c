#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/base/vitals.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// What changes something in this process.
namespace troupe::actors::inspector {

namespace {

std::uint64_t parent_of(std::uint64_t id) {
  for (auto& row : probe_table::instance().rows())
    if (row.id == id) return row.parent;
  return 0;
}

std::string kind_of(std::uint64_t id) {
  for (auto& row : probe_table::instance().rows())
    if (row.id == id) return row.name;
  return {};
}

/// Who takes part when an actor is let go on, or when the cluster agrees who leads: these are not held.
constexpr std::string_view needed_by_others[] = {"inspector", "supervisor", "links",  "directory",  "gateway",
                                                 "store",     "store_transport", "log", "log_writer", "shards"};
constexpr std::int64_t hold_seconds_max = 600;

} // namespace

task<json::object> local_actors::restart_actor(std::uint64_t id, std::string by) const {
  if (!living_actor(self_, id)) co_return error_result(fmt::format("no actor {} runs on that node", id));
  auto known = vitals();
  auto label = known.contains(id) ? known[id].label : std::string();
  auto parent = living_actor(self_, parent_of(id));
  if (label.empty() || !parent)
    co_return error_result(
        fmt::format("actor {} has no supervisor that can restart it: restart one of its ancestors", id));
  spdlog::warn("inspector: restart actor={} name={} by=\"{}\"", id, label, by);
  const auto pending = self_->request(parent, config_.actor_timeout, restart_atom::value, id, "restarted by " + by);
  const auto restarts = co_await pending.as<bool>().or_error();
  if (!restarts) co_return error_result("the actor's supervisor did not respond: " + text_of(restarts.error()));
  if (!*restarts) co_return error_result(fmt::format("actor {} is already stopping", id));
  co_return done_result(
      fmt::format("{} (actor {}) is restarting, together with the actors that depend on it", label, id));
}

std::string local_actors::pause_obstacle(std::uint64_t id) const {
  if (!living_actor(self_, id)) return fmt::format("no actor {} runs on that node", id);
  auto kind = kind_of(id);
  bool needed = std::find(std::begin(needed_by_others), std::end(needed_by_others), kind) != std::end(needed_by_others);
  if (!needed) return {};
  return fmt::format("actor {} is a {}: it is needed to resume actors, so it cannot be paused", id, kind);
}

json::object local_actors::pause_actor(std::uint64_t id, caf::timespan lease, const std::string& by) const {
  auto seconds = std::chrono::duration_cast<std::chrono::seconds>(lease).count();
  auto target = living_actor(self_, id);
  std::string kind = kind_of(id);
  if (auto why = pause_obstacle(id); !why.empty()) return error_result(why);
  if (seconds < 1 || seconds > hold_seconds_max)
    return error_result(fmt::format("a pause must last 1 to {} seconds", hold_seconds_max));
  if (!actors::pause(target, lease)) return error_result(fmt::format("actor {} has exited", id));
  spdlog::warn("inspector: pause actor={} kind={} seconds={} by=\"{}\"", id, kind, seconds, by);
  return done_result(fmt::format("{} (actor {}) is paused for {} seconds", kind, id, seconds));
}

json::object local_actors::resume_actor(std::uint64_t id, const std::string& by) const {
  auto target = living_actor(self_, id);
  if (!target) return error_result(fmt::format("no actor {} runs on that node", id));
  if (!actors::wake(target)) return error_result(fmt::format("actor {} is not paused", id));
  spdlog::warn("inspector: resume actor={} by=\"{}\"", id, by);
  return done_result(fmt::format("{} (actor {}) was resumed", kind_of(id), id));
}

} // namespace troupe::actors::inspector
