#include "actors/cluster/interface/links.hpp"
#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/insight.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/base/vitals.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/diagnostics/inspector/actor_control.hpp"
#include "policies/diagnostics/inspector/component_tree.hpp"
#include "policies/diagnostics/inspector/redact.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fstream>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::inspector {

namespace {

/// Returns 0 if the kernel does not report it.
std::uint64_t resident_bytes() {
  std::uint64_t all = 0, resident = 0;
  std::ifstream("/proc/self/statm") >> all >> resident;
  return resident * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

std::uint64_t elapsed_ns(std::chrono::steady_clock::time_point begun, std::chrono::steady_clock::time_point now) {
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

void add_related_actors(const bonds& related, const inspection::node_sample& node, inspection::actor_details& details) {
  const auto named = [&](const std::vector<std::uint64_t>& ids) {
    std::vector<inspection::related_actor> out;
    for (const auto& actor : node.actors)
      if (std::ranges::count(ids, actor.id) > 0) out.push_back({actor.id, actor.shown_name()});
    return out;
  };
  details.monitors = named(related.monitors);
  details.monitored_by = named(related.monitored_by);
  details.linked_with = named(related.linked_with);
  auto& awaits = details.awaits.emplace(named(related.asks));
  if (related.asks_elsewhere) awaits.push_back({.name = "actors on other nodes"});
}

inspection::replica_report report_replica(const store::store_status& status) {
  const auto reported = [](std::uint64_t count) { return static_cast<std::int64_t>(count); };
  inspection::replica_report out{.member_id = status.self,
                                 .leader_node = policies::cluster::node_of(status.leader),
                                 .leading = status.leading,
                                 .term = reported(status.term),
                                 .revision = status.revision,
                                 .compact_revision = status.compact_revision,
                                 .commit_index = reported(status.commit_index),
                                 .applied_index = reported(status.applied_index),
                                 .last_index = reported(status.last_index),
                                 .snapshot_index = reported(status.snapshot_index),
                                 .database_bytes = reported(status.database_bytes),
                                 .watches = reported(status.watches),
                                 .leases = reported(status.leases),
                                 .waiting = reported(status.waiting),
                                 .failed = status.failed || status.damaged,
                                 .changing = status.changing};
  for (const auto& peer : status.members)
    out.members.push_back({.id = peer.id, .voter = peer.voter, .match = peer.match, .alive = peer.alive});
  return out;
}

/// The reports lack the state of a member.
std::vector<inspection::shard_report> report_shards(const shards::shard_map& map) {
  std::vector<inspection::shard_report> out;
  for (const auto& shard : map.shards) {
    std::vector<std::string> types; // Shard 0 has all other types, and lists none.
    for (const auto& [type, placed] : map.types)
      if (placed.shard == shard.id && shard.id != 0) types.push_back(type);
    out.push_back({.shard = shard.id, .types = std::move(types), .in_memory = shard.in_memory.has_value()});
  }
  return out;
}

task<> add_member_report(store::client member, inspection::shard_report shard, inspection::store_report& report) {
  const auto status = co_await member.status().or_error();
  if (!status) {
    report.error = fmt::format("the store did not respond for shard {}: {}", shard.shard, text_of(status.error()));
    co_return;
  }
  shard.replica = report_replica(*status);
  report.shards.push_back(std::move(shard));
}

void add_disk_activity(const store::sync_board& board, std::vector<inspection::shard_report>& reports) {
  const auto syncs = board.all();
  const auto scrubs = board.scrubs();
  for (auto& report : reports) {
    for (const auto& [shard, counts] : syncs)
      if (shard == report.shard) report.syncs = api::decode_document<inspection::log_sync_report>(document(counts));
    if (const auto found = scrubs.find(report.shard); found != scrubs.end())
      report.scrubbed_at = api::format_time(found->second);
  }
}

json::value store_state(const store::store_status& status) {
  auto out = api::encode_document(inspection::shard_report{.replica = report_replica(status)});
  out.erase("shard"); // A member does not report its shard.
  return out;
}

json::value links_state(const std::vector<link::link_view>& links) {
  json::array out;
  for (const auto& each : links)
    out.push_back(
        api::encode_document(inspection::link_state_report{each.node, each.name, each.address, each.up, each.error}));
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

std::string no_such_actor(std::uint64_t id) { return fmt::format("no actor {} runs on that node", id); }

auto no_store_failure() { return inspection::query_failure("it has no store", policies::peer_error::no_store); }

} // namespace

caf::actor living_actor(self_pointer self, std::uint64_t id) {
  for (auto& a : probe_table::instance().actors_of(self->system()))
    if (a->id() == id) return caf::actor_cast<caf::actor>(a);
  return {};
}

void local_actors::role_changed(const std::string& role, const caf::strong_actor_ptr& provider) {
  if (provider)
    roles_[role] = provider->id();
  else
    roles_.erase(role);
}

inspection::node_sample local_actors::sample(bool all) const {
  // Ages use the real clock, as the times of handlers do, even in the simulation.
  auto now = std::chrono::steady_clock::now();
  inspection::node_sample out{.node = config_.node_id, .name = config_.node_name};
  out.at_ns = now.time_since_epoch().count();
  out.memory_bytes = resident_bytes();
  auto known = vitals();
  auto paused = paused_actors();
  std::multimap<std::uint64_t, const std::string*> roles_by_actor;
  for (auto& [role, id] : roles_)
    roles_by_actor.emplace(id, &role);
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
      a.age_ns = elapsed_ns(v->second.begun, now);
      a.p50_ns = inspection::percentile(v->second.latency, 0.5);
      a.p99_ns = inspection::percentile(v->second.latency, 0.99);
      a.label = v->second.label;
      a.restarts = v->second.restarts;
      a.last_error = v->second.last_error;
    }
    auto [from, to] = roles_by_actor.equal_range(row.id);
    for (auto it = from; it != to; ++it)
      a.roles.push_back(*it->second);
    out.actors.push_back(std::move(a));
  }
  add_recent_timings(out);
  if (!all) inspection::hide_inspectors(out);
  return out;
}

task<query_result<inspection::actor_details>> local_actors::describe_actor(std::uint64_t id) const {
  const auto node = sample(true);
  const auto found = std::ranges::find(node.actors, id, &inspection::actor_sample::id);
  if (found == node.actors.end()) co_return inspection::query_failure(no_such_actor(id));
  inspection::actor_details out{.actor = *found,
                                .window_ns = node.window_ns,
                                .last_messages = api::decode_documents<inspection::recent_message>(last_messages(id))};
  for (const auto& actor : node.actors)
    if (actor.parent == id) out.children.push_back({actor.id, actor.shown_name()});
  const auto target = living_actor(self_, id);
  if (target) add_related_actors(bonds_of(target), node, out);
  if (!target || target == self_) {
    out.state_error = target ? "this actor is handling the request" : "the actor has exited";
    co_return out;
  }
  expect_question(target);
  const auto pending = self_->request<caf::message_priority::high>(target, config_.actor_timeout, waiting_atom::value);
  const auto waiting = co_await pending.as<std::string>().or_error();
  if (waiting)
    out.waiting = api::parse_or_null(*waiting);
  else
    out.waiting_error = "the actor did not respond"; // Its handler is slow, so only the mailbox size is known.
  if (out.actor.paused) {
    out.state_error = "the actor is paused";
    co_return out;
  }
  auto state = co_await read_state(target, out.actor.name);
  if (state)
    inspection::redact(out.state.emplace(std::move(*state)));
  else
    out.state_error = state.error().message();
  co_return out;
}

task<error_or<json::value>> local_actors::read_state(caf::actor target, std::string kind) const {
  const auto timeout = config_.actor_timeout;
  try {
    if (kind == "store") {
      const auto status = co_await store_client(self_, target, timeout).status();
      co_return store_state(status);
    }
    if (kind == "links") {
      const auto all = co_await self_->request(target, timeout, status_atom::value).as<std::vector<link::link_view>>();
      co_return links_state(all);
    }
    const auto encoded = co_await self_->request(target, timeout, inspect_atom::value).as<std::string>();
    boost::system::error_code error;
    auto state = json::parse(encoded, error);
    if (error) co_return troupe::failure("the actor's state is not valid JSON");
    co_return state;
  } catch (const request_error& error) {
    co_return troupe::failure(state_error(error.cause()));
  }
}

caf::actor local_actors::own_member(std::uint32_t shard) const {
  // The member of a volatile shard has a new ID after each start.
  const auto serving_role = roles::store_shard(shard).name(), prefix = serving_role + "/member/";
  auto own = roles_.lower_bound(prefix);
  if (own == roles_.end() || !own->first.starts_with(prefix)) own = roles_.find(serving_role);
  return own == roles_.end() ? caf::actor() : living_actor(self_, own->second);
}

task<query_result<inspection::store_report>> local_actors::describe_store() const {
  if (!own_member(0)) co_return no_store_failure();
  inspection::store_report out;
  std::vector<inspection::shard_report> known(1);
  if (shards_) {
    const shards::client manager(self_->core(), shards_, config_.actor_timeout);
    const auto all = co_await manager.status().or_error();
    // The manager reports the members that serve this host, which can run on other hosts.
    if (all)
      known = report_shards((*all)->map);
    else
      out.error = "cannot list the shards other than 0: " + text_of(all.error());
  }
  std::vector<task<>> requests;
  for (const auto& each : known)
    if (const auto member = own_member(each.shard))
      requests.push_back(add_member_report(store_client(self_, member, config_.actor_timeout), each, out));
  co_await when_all(std::move(requests));
  std::ranges::sort(out.shards, {}, &inspection::shard_report::shard);
  if (config_.syncs) add_disk_activity(*config_.syncs, out.shards);
  co_return out;
}

task<local_actors::action_result> local_actors::take_snapshot(std::uint32_t shard, std::string user) const {
  if (!own_member(0)) co_return no_store_failure();
  const auto member = own_member(shard);
  if (!member)
    co_return inspection::query_failure(fmt::format("the node is not a member of shard {}", shard),
                                        policies::peer_error::not_a_member);
  spdlog::warn("inspector: snapshot shard={} by=\"{}\"", shard, user);
  try {
    const store::command_request snapshot = store::snapshot_request{};
    co_await store_client(self_, member, config_.snapshot_timeout).execute(snapshot);
    const auto status = co_await store_client(self_, member, config_.actor_timeout).status();
    co_return inspection::action_report{
        fmt::format("shard {} has a snapshot at entry {} of its log", shard, status.snapshot_index)};
  } catch (const request_error& error) {
    const char* reason = error.cause() == caf::sec::request_timeout ? "the store did not respond" : error.what();
    co_return inspection::query_failure(fmt::format("cannot take a snapshot of shard {}: {}", shard, reason));
  }
}

task<local_actors::action_result> local_actors::restart_actor(std::uint64_t id, std::string user) const {
  if (!living_actor(self_, id)) co_return inspection::query_failure(no_such_actor(id));
  const auto label = supervised_label(id);
  const auto parent = living_actor(self_, parent_of(id));
  if (label.empty() || !parent)
    co_return inspection::query_failure(
        fmt::format("actor {} has no supervisor that can restart it: restart one of its ancestors", id));
  spdlog::warn("inspector: restart actor={} name={} by=\"{}\"", id, label, user);
  const auto pending = self_->request(parent, config_.actor_timeout, restart_atom::value, id, "restarted by " + user);
  const auto restarts = co_await pending.as<bool>().or_error();
  if (!restarts)
    co_return inspection::query_failure("the actor's supervisor did not respond: " + text_of(restarts.error()));
  if (!*restarts) co_return inspection::query_failure(fmt::format("actor {} is already stopping", id));
  co_return inspection::action_report{
      fmt::format("{} (actor {}) is restarting, together with the actors that depend on it", label, id)};
}

error_or<> local_actors::check_pausable(std::uint64_t id) const {
  if (!living_actor(self_, id)) return failure(no_such_actor(id));
  return inspection::check_pausable(id, kind_of(id));
}

local_actors::action_result local_actors::pause_actor(std::uint64_t id, std::chrono::seconds duration,
                                                      const std::string& user) const {
  const auto target = living_actor(self_, id);
  const auto kind = kind_of(id);
  if (const auto allowed = check_pausable(id); !allowed) return inspection::query_failure(allowed.error().message());
  if (const auto valid = inspection::check_pause_duration(duration); !valid)
    return inspection::query_failure(valid.error().message());
  if (!actors::pause(target, duration)) return inspection::query_failure(fmt::format("actor {} has exited", id));
  spdlog::warn("inspector: pause actor={} kind={} seconds={} by=\"{}\"", id, kind, duration.count(), user);
  return inspection::action_report{fmt::format("{} (actor {}) is paused for {} seconds", kind, id, duration.count())};
}

local_actors::action_result local_actors::resume_actor(std::uint64_t id, const std::string& user) const {
  const auto target = living_actor(self_, id);
  if (!target) return inspection::query_failure(no_such_actor(id));
  if (!actors::wake(target)) return inspection::query_failure(fmt::format("actor {} is not paused", id));
  spdlog::warn("inspector: resume actor={} by=\"{}\"", id, user);
  return inspection::action_report{fmt::format("{} (actor {}) was resumed", kind_of(id), id)};
}

} // namespace troupe::actors::inspector
