#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/insight.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/base/vitals.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/actor_clock.hpp>
#include <fstream>
#include <sstream>
#include <unistd.h>

namespace troupe::actors::inspector {

namespace {

namespace inspection = policies::inspection;
namespace json = api::json;

/// Resident pages; 0 where the kernel does not tell.
std::uint64_t memory_bytes() {
  std::uint64_t all = 0, resident = 0;
  std::ifstream("/proc/self/statm") >> all >> resident;
  return resident * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

std::uint64_t since(std::chrono::steady_clock::time_point begun, std::chrono::steady_clock::time_point now) {
  return begun < now ? static_cast<std::uint64_t>((now - begun).count()) : 0;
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

policies::metrics::load_history::moment moment_of(inspector_state::self_pointer self) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(self->clock().now().time_since_epoch());
}

/// Adds what is told to an answer.
inspector_state::on_answer with(inspector_state::on_answer then, json::object to) {
  return [then = std::move(then), to = std::move(to)](json::object told) mutable {
    for (auto& m : told) to[m.key()] = m.value();
    then(std::move(to));
  };
}

} // namespace

json::object inspector_state::response(std::string_view key, std::string_view text) const {
  json::object out{{"node", config.node_id}, {"name", config.node_name}};
  if (!key.empty()) out[key] = text;
  return out;
}

inspection::node_sample inspector_state::sample(bool all) const {
  // Ages are of the machine's clock, as are the times in handlers.
  auto now = std::chrono::steady_clock::now();
  inspection::node_sample out{.node = config.node_id, .name = config.node_name};
  out.at_ns = now.time_since_epoch().count();
  out.memory_bytes = memory_bytes();
  auto known = vitals();
  auto paused = paused_actors();
  std::multimap<std::uint64_t, const std::string*> played;
  for (auto& [role, id] : roles) played.emplace(id, &role);
  for (auto& row : probe_table::instance().rows()) {
    inspection::actor_sample a;
    a.id = row.id;
    a.parent = row.parent;
    a.name = row.name;
    a.mailbox = row.mailbox_depth;
    a.handled = row.handled;
    a.busy_ns = row.busy_ns;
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
  if (!all) inspection::hide_inspectors(out);
  return out;
}

void inspector_state::answer(const json::object& question, on_answer then) {
  auto what = api::string_at(question, {"what"});
  if (what == "actors") return then(document(sample(api::bool_at(question, {"all"}))));
  if (what == "actor")
    return describe_actor(static_cast<std::uint64_t>(api::int_at(question, {"id"})), std::move(then));
  if (what == "store") return describe_store(std::move(then));
  if (what == "history") return then(history_of(question));
  if (what == "problems") {
    auto out = response();
    out["problems"] = inspection::problem_documents(health::problems_of(self->home_system()));
    return then(std::move(out));
  }
  if (what == "steps") {
    auto out = response();
    out["steps"] = steps_of(question);
    return then(std::move(out));
  }
  std::string by(api::string_at(question, {"by"}));
  if (what == "trace") return trace(question, then);
  if (what == "snapshot")
    return take_snapshot(static_cast<std::uint32_t>(api::int_at(question, {"shard"})), by, then);
  auto id = static_cast<std::uint64_t>(api::int_at(question, {"id"}));
  if (what == "pause")
    return pause_actor(id, std::chrono::seconds(api::int_at(question, {"seconds"})), by, then);
  if (what == "resume") return resume_actor(id, by, then);
  if (what == "drain") return drain_actor(id, api::bool_at(question, {"end"}), by, then);
  if (what == "restart") return restart_actor(id, by, then);
  if (what == "chaos") return order_chaos(question, then);
  if (what == "upgrade") return run_upgrade_job(question, then);
  if (what == "logLevel") return set_log_level(std::string(api::string_at(question, {"level"})), by, then);
  then(response("error", "this version does not support the query \"" + std::string(what) + "\""));
}

void inspector_state::describe_actor(std::uint64_t id, on_answer then) {
  auto out = response();
  auto now = sample(true);
  auto row = std::find_if(now.actors.begin(), now.actors.end(), [&](auto& a) { return a.id == id; });
  if (row == now.actors.end()) return then(response("error", "no actor " + std::to_string(id) + " runs on that node"));
  json::array children;
  for (auto& a : now.actors)
    if (a.parent == id) children.push_back(json::object{{"id", a.id}, {"name", a.shown_name()}});
  out["children"] = std::move(children);
  auto target = living_actor(self, id);
  if (target) tell_bonds(bonds_of(target), now, out);
  auto kind = row->name;
  bool paused = row->paused;
  now.actors = {inspection::actor_sample(*row)};
  out["actor"] = document(now)["actors"].as_array()[0];
  if (!target) { // It is on its way out.
    out["stateError"] = "the actor has exited";
    return then(std::move(out));
  }
  if (target == self) return ask_state(self, target, kind, config.actor_timeout, with(then, std::move(out)));
  auto go_on = [=, this](json::object so_far) {
    if (!paused) return ask_state(self, target, kind, config.actor_timeout, with(then, std::move(so_far)));
    so_far["stateError"] = "the actor is paused";
    then(std::move(so_far));
  };
  expect_question(target);
  self->request<caf::message_priority::high>(target, config.actor_timeout, waiting_atom::value)
    .then(
      [=](const std::string& types) {
        auto more = out;
        boost::system::error_code error;
        more["waiting"] = json::parse(types, error);
        go_on(std::move(more));
      },
      [=](caf::error&) { // Its handler takes long: what waits is known by number alone.
        auto more = out;
        more["waitingError"] = "the actor did not respond";
        go_on(std::move(more));
      });
}

json::array inspector_state::steps_of(const json::object& question) const {
  json::array out;
  std::istringstream objects{std::string(api::string_at(question, {"objects"}))};
  for (std::string object; config.env && std::getline(objects, object, ',');)
    for (auto& s : config.env->steps().of("/registry/" + object)) {
      if (s.who.starts_with(inspection::remote_store_prefix)) {
        const auto known = store_processes.find(s.who.substr(inspection::remote_store_prefix.size()));
        s.node = known == store_processes.end() ? "<unknown>" : known->second;
        s.who = "store";
      }
      auto shown = document(s);
      shown["object"] = object;
      out.push_back(std::move(shown));
    }
  return out;
}

caf::actor inspector_state::own_member(std::uint32_t shard) const {
  const auto own = roles.find(shards::store_role(shard));
  return own == roles.end() ? caf::actor() : living_actor(self, own->second);
}

void inspector_state::describe_store(on_answer then) {
  const auto store = own_member(0);
  if (!store) return then(response("error", policies::inspection::no_store));
  auto add_syncs = [then, syncs = config.syncs](json::object out) {
    if (auto* all = api::array_at(out, {"shards"}); all && syncs)
      for (auto& [shard, counts] : syncs->all())
        for (auto& member : out["shards"].get_array())
          if (api::int_at(member, {"shard"}) == shard) member.get_object()["syncs"] = document(counts);
    then(std::move(out));
  };
  ask_store(self, store, shards, config.actor_timeout, with(add_syncs, response()));
}

void inspector_state::note_load() {
  history.add(moment_of(self), config.read_load());
  self->delayed_send(self, history.pause(), tick_atom::value);
}

api::json::object inspector_state::history_of(const api::json::object& question) const {
  constexpr auto longest = std::chrono::duration_cast<std::chrono::minutes>(policies::metrics::load_history::kept);
  std::chrono::minutes span(api::int_at(question, {"minutes"}));
  auto out = history.document(moment_of(self), span.count() > 0 ? std::min(span, longest) : longest);
  out["node"] = config.node_id;
  out["name"] = config.node_name;
  return out;
}

} // namespace troupe::actors::inspector
