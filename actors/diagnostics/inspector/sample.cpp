#include "actors/cluster/interface/links.hpp"
#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/insight.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/base/vitals.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/diagnostics/inspector/component_tree.hpp"
#include "policies/diagnostics/inspector/redact.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include "policies/framework/peer_error.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fstream>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::inspector {

namespace {

namespace inspection = policies::inspection;

/// Resident pages; 0 where the kernel does not tell.
std::uint64_t memory_bytes() {
  std::uint64_t all = 0, resident = 0;
  std::ifstream("/proc/self/statm") >> all >> resident;
  return resident * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

std::uint64_t since(std::chrono::steady_clock::time_point begun, std::chrono::steady_clock::time_point now) {
  return begun < now ? static_cast<std::uint64_t>((now - begun).count()) : 0;
}

void add_recent_timings(inspection::node_sample& node) {
  const auto groups = inspection::components_by_actor(node);
  std::uint64_t uptime_ns = 1;
  for (auto& a : node.actors) {
    const auto activity = recent_activity_of(a.id, node.at_ns);
    a.component = groups.at(a.id);
    a.recent = activity.total();
    a.types = activity.by_type();
    if (!a.types.empty()) a.slowest_type = a.types.front().type;
    uptime_ns = std::max(uptime_ns, a.age_ns);
  }
  node.window_ns = std::min(uptime_ns, inspection::recent_activity::window_ns(node.at_ns));
}

/// Whom the actor has to do with, by id and name.
void tell_bonds(const bonds& b, const inspection::node_sample& all, json::object& to) {
  auto tell = [&](std::string_view how, const std::vector<std::uint64_t>& ids) {
    json::array out;
    for (auto& a : all.actors)
      if (std::find(ids.begin(), ids.end(), a.id) != ids.end())
        out.push_back(json::object{{"id", a.id}, {"name", a.shown_name()}});
    to[how] = std::move(out);
  };
  tell("monitors", b.monitors);
  tell("monitoredBy", b.monitored_by);
  tell("linkedWith", b.linked_with);
  tell("asks", b.asks);
  if (b.asks_elsewhere) to["asks"].get_array().push_back(json::object{{"name", "actors on other nodes"}});
}

json::object describe(std::uint32_t shard, const store::store_status& s) {
  json::array members;
  for (auto& m : s.members)
    members.push_back(json::object{{"id", m.id}, {"voter", m.voter}, {"match", m.match}, {"alive", m.alive}});
  return {{"shard", shard},
          {"self", s.self},
          {"leader", policies::cluster::node_of(s.leader)},
          {"leading", s.leading},
          {"term", s.term},
          {"revision", s.revision},
          {"compactRevision", s.compact_revision},
          {"commitIndex", s.commit_index},
          {"appliedIndex", s.applied_index},
          {"lastIndex", s.last_index},
          {"snapshotIndex", s.snapshot_index},
          {"databaseBytes", s.database_bytes},
          {"watches", s.watches},
          {"leases", s.leases},
          {"waiting", s.waiting},
          {"failed", s.failed || s.damaged},
          {"changing", s.changing},
          {"members", std::move(members)}};
}

json::array describe(const std::vector<link::link_view>& all) {
  json::array out;
  for (auto& l : all)
    out.push_back(
      json::object{{"node", l.node}, {"name", l.name}, {"address", l.address}, {"up", l.up}, {"error", l.error}});
  return out;
}

json::array describe(const shards::shards_status& all) {
  json::array out;
  for (auto& [id, status] : all.members) {
    auto one = describe(id, status);
    json::array types;
    for (auto& [type, at] : all.map.types)
      if (at.shard == id && id != 0) types.push_back(json::value(type));
    one["types"] = std::move(types);
    auto* shard = all.map.find(id);
    one["volatile"] = shard && shard->in_memory;
    out.push_back(std::move(one));
  }
  return out;
}

/// The table of actors has no types, so the caller must know from its name or role that `member` is a store.
store::client store_client(self_pointer self, const caf::actor& member, caf::timespan timeout) {
  return {self->core(), caf::actor_cast<store::store_actor>(member), timeout};
}

std::string state_error(const caf::error& e) {
  if (e == caf::sec::unexpected_message) return "actors of this kind do not report their state";
  return e == caf::sec::request_timeout ? "the actor did not respond" : text_of(e);
}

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

caf::actor living_actor(self_pointer self, std::uint64_t id) {
  for (auto& a : probe_table::instance().actors_of(self->system()))
    if (a->id() == id) return caf::actor_cast<caf::actor>(a);
  return {};
}

void local_actors::role_changed(const std::string& role, const caf::strong_actor_ptr& provider) {
  if (provider) roles_[role] = provider->id();
  else roles_.erase(role);
}

inspection::node_sample local_actors::sample(bool all) const {
  // Ages are of the machine's clock, as are the times in handlers.
  auto now = std::chrono::steady_clock::now();
  inspection::node_sample out{.node = config_.node_id, .name = config_.node_name};
  out.at_ns = now.time_since_epoch().count();
  out.memory_bytes = memory_bytes();
  auto known = vitals();
  auto paused = paused_actors();
  std::multimap<std::uint64_t, const std::string*> played;
  for (auto& [role, id] : roles_) played.emplace(id, &role);
  for (auto& row : probe_table::instance().rows()) {
    inspection::actor_sample a;
    a.id = row.id;
    a.parent = row.parent;
    a.name = row.name;
    a.mailbox = row.mailbox_depth;
    a.handled = row.handled;
    a.busy_ns = row.busy_ns;
    a.waiting_ns = row.waiting_ns;
    a.running_ns = row.running_ns;
    a.has_own_thread = row.has_own_thread;
    if (row.running_ns > 0) a.running_type = row.running_type;
    a.paused = paused.contains(row.id);
    if (auto v = known.find(row.id); v != known.end()) {
      a.age_ns = since(v->second.begun, now);
      a.p50_ns = inspection::percentile(v->second.latency, 0.5);
      a.p99_ns = inspection::percentile(v->second.latency, 0.99);
      a.label = v->second.label;
      a.restarts = v->second.restarts;
      a.last_error = v->second.last_error;
    }
    auto [from, to] = played.equal_range(row.id);
    for (auto it = from; it != to; ++it) a.roles.push_back(*it->second);
    out.actors.push_back(std::move(a));
  }
  add_recent_timings(out);
  if (!all) inspection::hide_inspectors(out);
  return out;
}

task<json::object> local_actors::describe_actor(std::uint64_t id) const {
  json::object out;
  auto now = sample(true);
  auto row = std::find_if(now.actors.begin(), now.actors.end(), [&](auto& a) { return a.id == id; });
  if (row == now.actors.end()) co_return error_result("no actor " + std::to_string(id) + " runs on that node");
  json::array children;
  for (auto& a : now.actors)
    if (a.parent == id) children.push_back(json::object{{"id", a.id}, {"name", a.shown_name()}});
  out["children"] = std::move(children);
  auto target = living_actor(self_, id);
  if (target) tell_bonds(bonds_of(target), now, out);
  auto kind = row->name;
  bool paused = row->paused;
  now.actors = {inspection::actor_sample(*row)};
  out["actor"] = document(now)["actors"].as_array()[0];
  out["windowNs"] = now.window_ns;
  out["lastMessages"] = last_messages(id);
  if (!target || target == self_) {
    out["stateError"] = target ? "this actor is handling the request" : "the actor has exited";
    co_return out;
  }
  expect_question(target);
  const auto pending = self_->request<caf::message_priority::high>(target, config_.actor_timeout, waiting_atom::value);
  const auto waiting = co_await pending.as<std::string>().or_error();
  if (waiting) out["waiting"] = api::parse_or_null(*waiting);
  else out["waitingError"] = "the actor did not respond"; // Its handler is slow, so only the mailbox size is known.
  if (paused) {
    out["stateError"] = "the actor is paused";
    co_return out;
  }
  auto state = co_await read_state(target, kind);
  json::value redacted = std::move(state);
  inspection::redact(redacted);
  co_return merged(std::move(out), std::move(redacted.get_object()));
}

task<json::object> local_actors::read_state(caf::actor target, std::string kind) const {
  const auto timeout = config_.actor_timeout;
  json::object out;
  try {
    if (kind == "store") {
      const auto status = co_await store_client(self_, target, timeout).status();
      out["state"] = describe(0, status);
      out["state"].get_object().erase("shard"); // A member does not report its shard.
    } else if (kind == "links") {
      const auto all = co_await self_->request(target, timeout, status_atom::value).as<std::vector<link::link_view>>();
      out["state"] = describe(all);
    } else {
      const auto encoded = co_await self_->request(target, timeout, inspect_atom::value).as<std::string>();
      boost::system::error_code error;
      auto state = json::parse(encoded, error);
      if (error) out["stateError"] = "the actor's state is not valid JSON";
      else out["state"] = std::move(state);
    }
  } catch (const request_error& error) {
    out["stateError"] = state_error(error.cause());
  }
  co_return out;
}

caf::actor local_actors::own_member(std::uint32_t shard) const {
  auto own = roles_.find(roles::store_shard(shard).name());
  // A host with an impaired disk gives that role to another host's member.
  if (own == roles_.end()) own = roles_.find(roles::store_member(shard, config_.node_id).name());
  return own == roles_.end() ? caf::actor() : living_actor(self_, own->second);
}

task<json::object> local_actors::describe_store() const {
  const auto first = own_member(0);
  if (!first) co_return error_report("it has no store", policies::peer_error::no_store);
  json::object out;
  if (shards_) {
    const shards::client manager(self_->core(), shards_, config_.actor_timeout);
    const auto all = co_await manager.status().or_error();
    if (all) out["shards"] = describe(**all);
    else out["error"] = "cannot list the shards other than 0: " + text_of(all.error());
  }
  if (!out.contains("shards")) {
    const auto status = co_await store_client(self_, first, config_.actor_timeout).status().or_error();
    if (!status) co_return error_result("the store did not respond: " + text_of(status.error()));
    out["shards"].emplace_array().push_back(describe(0, *status));
  }
  if (config_.syncs)
    for (auto& [shard, counts] : config_.syncs->all())
      for (auto& member : out["shards"].get_array())
        if (api::int_at(member, {"shard"}) == shard) member.get_object()["syncs"] = document(counts);
  if (config_.syncs)
    for (const auto& [shard, at] : config_.syncs->scrubs())
      for (auto& member : out["shards"].get_array())
        if (api::int_at(member, {"shard"}) == shard) member.get_object()["scrubbedAt"] = api::format_time(at);
  co_return out;
}

task<json::object> local_actors::take_snapshot(std::uint32_t shard, std::string by) const {
  if (!own_member(0)) co_return error_report("it has no store", policies::peer_error::no_store);
  const auto member = own_member(shard);
  if (!member)
    co_return error_report(fmt::format("the node is not a member of shard {}", shard),
                           policies::peer_error::not_a_member);
  spdlog::warn("inspector: snapshot shard={} by=\"{}\"", shard, by);
  try {
    const store::command_request snapshot = store::snapshot_request{};
    co_await store_client(self_, member, config_.snapshot_timeout).execute(snapshot);
    const auto status = co_await store_client(self_, member, config_.actor_timeout).status();
    co_return done_result(fmt::format("shard {} has a snapshot at entry {} of its log", shard, status.snapshot_index));
  } catch (const request_error& error) {
    const char* reason = error.cause() == caf::sec::request_timeout ? "the store did not respond" : error.what();
    co_return error_result(fmt::format("cannot take a snapshot of shard {}: {}", shard, reason));
  }
}

// What changes something in this process.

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

error_or<> local_actors::check_pausable(std::uint64_t id) const {
  if (!living_actor(self_, id)) return failure(fmt::format("no actor {} runs on that node", id));
  auto kind = kind_of(id);
  bool needed = std::find(std::begin(needed_by_others), std::end(needed_by_others), kind) != std::end(needed_by_others);
  if (!needed) return {};
  return failure(fmt::format("actor {} is a {}: it is needed to resume actors, so it cannot be paused", id, kind));
}

json::object local_actors::pause_actor(std::uint64_t id, caf::timespan lease, const std::string& by) const {
  auto seconds = std::chrono::duration_cast<std::chrono::seconds>(lease).count();
  auto target = living_actor(self_, id);
  std::string kind = kind_of(id);
  if (const auto allowed = check_pausable(id); !allowed) return error_result(allowed.error().message());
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
