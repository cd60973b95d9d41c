#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/base/vitals.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/sec.hpp>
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

bool inspector_state::trusts(const caf::strong_actor_ptr& asker) const {
  if (!config.control_plane) return true; // Workers are linked to the control plane alone.
  if (!asker) return false;
  if (asker->node() == self->node()) return true;
  return std::any_of(peers.begin(), peers.end(),
                     [&](auto& p) { return masters.contains(p.first) && p.second && p.second.address() == asker; });
}

void inspector_state::restart_actor(std::uint64_t id, const std::string& by, const on_answer& then) {
  auto answer = [this, then](std::string_view key, const std::string& text) { then(response(key, text)); };
  if (!living_actor(self, id)) return answer("error", fmt::format("no actor {} runs on that node", id));
  auto known = vitals();
  auto label = known.contains(id) ? known[id].label : std::string();
  auto parent = living_actor(self, parent_of(id));
  if (label.empty() || !parent)
    return answer("error",
                  fmt::format("actor {} has no supervisor that can restart it: restart one of its ancestors", id));
  spdlog::warn("inspector: restart actor={} name={} by=\"{}\"", id, label, by);
  self->request(parent, config.actor_timeout, restart_atom::value, id, "restarted by " + by)
      .then(
          [=](bool there) {
            if (!there) return answer("error", fmt::format("actor {} is already stopping", id));
            answer("done",
                   fmt::format("{} (actor {}) is restarting, together with the actors that depend on it", label, id));
          },
          [=](caf::error& e) { answer("error", "the actor's supervisor did not respond: " + text_of(e)); });
}

std::string inspector_state::never_held(std::uint64_t id) const {
  if (!living_actor(self, id)) return fmt::format("no actor {} runs on that node", id);
  auto kind = kind_of(id);
  bool needed = std::find(std::begin(needed_by_others), std::end(needed_by_others), kind) != std::end(needed_by_others);
  if (!needed) return {};
  return fmt::format("actor {} is a {}: it is needed to resume actors, so it cannot be paused", id, kind);
}

void inspector_state::pause_actor(std::uint64_t id, caf::timespan lease, const std::string& by, const on_answer& then) {
  auto seconds = std::chrono::duration_cast<std::chrono::seconds>(lease).count();
  auto target = living_actor(self, id);
  std::string kind = kind_of(id);
  if (auto why = never_held(id); !why.empty()) return then(response("error", why));
  if (seconds < 1 || seconds > hold_seconds_max)
    return then(response("error", fmt::format("a pause must last 1 to {} seconds", hold_seconds_max)));
  if (!actors::pause(target, lease)) return then(response("error", fmt::format("actor {} has exited", id)));
  spdlog::warn("inspector: pause actor={} kind={} seconds={} by=\"{}\"", id, kind, seconds, by);
  then(response("done", fmt::format("{} (actor {}) is paused for {} seconds", kind, id, seconds)));
}

void inspector_state::resume_actor(std::uint64_t id, const std::string& by, const on_answer& then) {
  auto target = living_actor(self, id);
  if (!target) return then(response("error", fmt::format("no actor {} runs on that node", id)));
  if (!actors::wake(target)) return then(response("error", fmt::format("actor {} is not paused", id)));
  spdlog::warn("inspector: resume actor={} by=\"{}\"", id, by);
  then(response("done", fmt::format("{} (actor {}) was resumed", kind_of(id), id)));
}

void inspector_state::set_log_level(const std::string& level, const std::string& by, const on_answer& then) {
  constexpr std::string_view levels = "trace, debug, info, warning, error, critical or off";
  auto wanted = spdlog::level::from_str(level); // An unknown name also gives "off".
  if (wanted == spdlog::level::off && level != "off")
    return then(response("error", fmt::format("\"{}\" is not a log level: use {}", level, levels)));
  auto before = spdlog::level::to_string_view(spdlog::get_level());
  spdlog::warn("inspector: log_level level={} by=\"{}\"", level, by);
  spdlog::set_level(wanted);
  then(response("done", fmt::format("log level set to {} (was {})", level, before)));
}

void inspector_state::record(const std::string& node, const std::string& reason, const std::string& message) {
  if (!config.recorder || !*config.recorder) return;
  events::report r;
  r.who = apiserver::admin();
  r.what.about = {"v1", "Node", "", node, node, "", ""};
  r.what.reason = reason;
  r.what.message = message;
  r.what.component = "inspector";
  self->send(*config.recorder, event_atom::value, share(std::move(r)));
}

void inspector_state::take_snapshot(std::uint32_t shard, const std::string& by, const on_answer& then) {
  auto answer = [this, then](std::string_view key, const std::string& text) { then(response(key, text)); };
  auto failed = [=](caf::error& e) {
    answer("error", fmt::format("cannot take a snapshot of shard {}: {}", shard,
                                e == caf::sec::request_timeout ? "the store did not respond" : text_of(e)));
  };
  if (!own_member(0)) return answer("error", std::string(policies::inspection::no_store));
  const auto member = own_member(shard);
  if (!member) return answer("error", fmt::format("{} {}", policies::inspection::not_a_member, shard));
  spdlog::warn("inspector: snapshot shard={} by=\"{}\"", shard, by);
  self->request(member, config.snapshot_timeout, call_atom::value,
                share(store::command_request(store::snapshot_request{})))
    .then(
      [=, this](const shared<store::command_response>&) {
        self->request(member, config.actor_timeout, status_atom::value)
          .then(
            [=](const store::store_status& s) {
              answer("done", fmt::format("shard {} has a snapshot at entry {} of its log", shard, s.snapshot_index));
            },
            failed);
      },
      failed);
}

} // namespace troupe::actors::inspector
