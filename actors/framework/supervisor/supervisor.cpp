#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/vitals.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/api/json.hpp"
#include "policies/framework/health/problems/actor_abandoned.hpp"
#include "policies/framework/health/problems/actor_keeps_failing.hpp"
#include "policies/framework/outside_text.hpp"
#include <algorithm>
#include <array>
#include <caf/actor_clock.hpp>
#include <map>
#include <spdlog/spdlog.h>

namespace troupe::actors::supervisor {

namespace supervision = policies::supervision;

namespace {

supervision::exit_kind kind_of(const caf::error& reason) {
  if (!reason) return supervision::exit_kind::normal;
  if (reason == caf::exit_reason::user_shutdown) return supervision::exit_kind::shutdown;
  if (code_of(reason) == errc::unhandled_exception) return supervision::exit_kind::thrown;
  return supervision::exit_kind::failure;
}

/// Takes the place of a child that is gone, because restart timers refer to children by position.
supervisor_state::child vacancy() {
  return {.spec = {}, .now = supervisor_state::phase::away, .handle = {}, .history = {}, .last_error = {}};
}

/// Whether the child was created on demand and would not be created now.
bool is_obsolete(const supervisor_state& s, std::size_t index) {
  return s.config.on_demand && index >= s.config.children.size() && !s.config.on_demand(s.children[index].spec.name);
}

constexpr int reported_failures = 5;
/// A child that has failed repeatedly counts as recovered when it has run for this long.
constexpr std::chrono::seconds recovery_time{10};

/// Repeats until the child has recovered, has been removed, or has failed again, which starts a new timer.
void await_recovery(const supervisor_state& s, const std::string& name, std::int64_t restarts) {
  s.self->after("check_recovery", recovery_time, [&s, name, restarts] {
    const auto c = std::ranges::find_if(s.children, [&](const auto& each) { return each.spec.name == name; });
    const bool is_running = c != s.children.end() && c->now == supervisor_state::phase::running;
    if (c == s.children.end() || (is_running && s.self->clock().now() - c->history.started >= recovery_time))
      return health::reporter(*s.self).clear(health::actor_keeps_failing, name);
    if (is_running || c->history.restarts == restarts) await_recovery(s, name, restarts);
  });
}

void report_failures(const supervisor_state& s, const supervisor_state::child& c, bool gives_up) {
  if (!gives_up && c.history.failures < reported_failures) return;
  health::reporter(*s.self).raise(gives_up ? health::actor_abandoned : health::actor_keeps_failing, c.spec.name,
                                  "it has failed " + std::to_string(c.history.failures) + " times: " + c.last_error);
  await_recovery(s, c.spec.name, c.history.restarts);
}

std::string describe(const supervisor_state& s) {
  constexpr std::array<std::string_view, 6> phases{"away", "running", "ending", "waiting", "due", "retiring"};
  api::json::array children;
  for (auto& c : s.children) {
    if (c.spec.name.empty()) continue;
    api::json::object one{{"name", c.spec.name}, {"phase", phases[static_cast<std::size_t>(c.now)]}};
    if (c.handle) one["id"] = c.handle.id();
    if (!c.last_error.empty()) one["lastError"] = c.last_error;
    children.push_back(std::move(one));
  }
  return api::json::serialize(
    api::json::object{{"name", s.config.name}, {"stopping", s.stopping}, {"children", std::move(children)}});
}

} // namespace

void supervisor_state::start(std::size_t index) {
  auto& c = children[index];
  if (is_obsolete(*this, index)) {
    c = vacancy();
    return;
  }
  c.now = phase::running;
  if (c.spec.restart_on)
    c.subscription = c.spec.restart_on->subscribe([owner = weak_handle<>(caf::actor(self)), index] {
      owner.notify(load_atom::value, static_cast<std::uint64_t>(index));
    });
  c.history = supervision::started(c.history, self->clock().now());
  try {
    c.handle = c.spec.make(self).handle();
  } catch (const std::exception& e) {
    return failed(index, supervision::exit_kind::failure, e.what());
  }
  if (!c.handle) return failed(index, supervision::exit_kind::failure, "its dependencies are not available yet");
  note_child(self->id(), c.spec.name, c.handle.id(), c.last_error);
  self->monitor(c.handle);
}

void supervisor_state::start_due() {
  if (stopping || std::ranges::any_of(children, [](auto& c) { return c.now == phase::retiring; })) return;
  bool alone = config.scope == restart_scope::one;
  if (!alone && std::any_of(children.begin(), children.end(), [](auto& c) { return c.now == phase::ending; })) return;
  for (std::size_t i = 0; i < children.size(); ++i) {
    if (children[i].now == phase::due) start(i);
    if (!alone && children[i].now == phase::waiting) return; // What follows needs its handle.
  }
  for (const auto& promise : std::exchange(replacing, {})) promise.deliver();
}

void supervisor_state::demand(const std::string& role) {
  if (stopping || std::ranges::any_of(children, [&](auto& c) { return c.spec.name == role; })) return;
  auto spec = config.on_demand ? config.on_demand(role) : std::nullopt;
  if (!spec) return;
  add(std::move(*spec));
  start_due();
}

void supervisor_state::add(child_spec spec) {
  auto place = std::ranges::find_if(children, [](auto& c) { return c.spec.name.empty(); });
  if (place == children.end()) place = children.emplace(place);
  *place = {.spec = std::move(spec), .handle = {}, .history = {}, .last_error = {}};
}

void supervisor_state::replace(const std::vector<child_spec>& wanted) {
  if (stopping) return;
  std::map<std::pair<std::string_view, std::string_view>, const child_spec*> missing;
  for (const auto& spec : wanted) missing.try_emplace({spec.name, spec.variant}, &spec);
  for (auto& c : children) {
    if (c.now == phase::retiring) continue;
    if (const auto kept = missing.extract({c.spec.name, c.spec.variant})) {
      c.spec = *kept.mapped(); // For its next restart
    } else if (c.handle) {
      end(c);
      c.now = phase::retiring;
    } else {
      c = vacancy();
    }
  }
  for (const auto& spec : wanted)
    if (missing.erase({spec.name, spec.variant}) > 0) add(spec);
  start_due();
}

void supervisor_state::end(child& c) {
  if (c.now != phase::running) return;
  c.now = phase::ending;
  self->send_exit(c.handle, caf::exit_reason::user_shutdown);
  self->after("kill", config.grace, [this, handle = c.handle] { self->send_exit(handle, caf::exit_reason::kill); });
}

void supervisor_state::end_rest(std::size_t index) {
  for (auto i = children.size() - 1; i > index; --i) end(children[i]);
}

bool supervisor_state::renew(std::uint64_t id, const std::string& why) {
  auto found = std::find_if(children.begin(), children.end(), [&](auto& c) { return c.handle && c.handle.id() == id; });
  if (stopping || found == children.end() || found->now != phase::running) return false;
  found->last_error = why;
  if (config.scope == restart_scope::rest) end_rest(static_cast<std::size_t>(found - children.begin()));
  end(*found);
  return true;
}

void supervisor_state::reload(std::size_t index) {
  if (stopping || index >= children.size() || !children[index].subscription) return;
  auto& c = children[index];
  if (c.handle) return void(renew(c.handle.id(), "restarted to load new keys or settings"));
  if (c.now == phase::away) c.now = phase::due;
  start_due();
}

void supervisor_state::down(const caf::down_msg& msg) {
  // From the end, because that is the order in which children are stopped.
  const auto found = std::find_if(children.rbegin(), children.rend(),
                                  [&](auto& c) { return c.handle && c.handle.address() == msg.source; });
  if (found == children.rend()) return;
  found->handle = nullptr;
  if (stopping) return stop_next();
  if (found->now == phase::retiring) {
    *found = vacancy();
    return start_due();
  }
  if (found->now == phase::ending) {
    found->now = phase::due;
    return start_due();
  }
  failed(static_cast<std::size_t>(&*found - children.data()), kind_of(msg.reason), text_of(msg.reason));
}

void supervisor_state::failed(std::size_t index, supervision::exit_kind how, std::string why) {
  auto& c = children[index];
  c.now = phase::away;
  c.last_error = std::move(why);
  auto decision = supervision::decide(c.spec.restart, c.history, how, self->clock().now());
  c.history = decision.history;
  using verdict = supervision::restart_verdict;
  if (decision.verdict == verdict::leave)
    return health::reporter(*self).clear(health::actor_keeps_failing, c.spec.name);
  report_failures(*this, c, decision.verdict != verdict::restart);
  spdlog::warn("supervisor: child_ended name={} error=\"{}\" decision=\"{}\"", c.spec.name,
               policies::outside_text::from_tenants(policies::secrecy::none, c.last_error)
                   .shown_to(policies::audience::node_log()),
               decision.reason);
  if (decision.verdict == verdict::escalate) {
    outcome = make_error(errc::unavailable, c.spec.name + " keeps failing: " + c.last_error);
    return stop_next(); // Nobody else would end the others.
  }
  if (decision.verdict != verdict::restart) return;
  c.now = phase::waiting;
  self->after("restart", std::chrono::duration_cast<caf::timespan>(decision.delay), [this, index] {
    if (index >= children.size() || children[index].now != phase::waiting) return;
    children[index].now = phase::due;
    start_due();
  });
  if (config.scope == restart_scope::rest) end_rest(index);
}

void supervisor_state::stop_next() {
  stopping = true;
  auto last = std::find_if(children.rbegin(), children.rend(), [](auto& c) { return bool(c.handle); });
  if (last == children.rend()) return self->quit(outcome);
  self->send_exit(last->handle, caf::exit_reason::user_shutdown);
  self->after("kill", config.grace, [this, round = ++stop_round, handle = last->handle] {
    if (round == stop_round) self->send_exit(handle, caf::exit_reason::kill);
  });
}

caf::behavior supervisor(supervisor_state::self_pointer self, supervisor_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  for (auto& spec : s.config.children)
    s.children.push_back({.spec = spec, .handle = {}, .history = {}, .last_error = {}});
  self->set_down_handler([=](caf::down_msg& msg) { self->state.down(msg); });
  self->set_exit_handler([=](caf::exit_msg&) { self->state.stop_next(); });
  s.start_due();
  return {
    [=](stop_atom) { self->state.stop_next(); },
    [=](lookup_atom, const std::string& role) { self->state.demand(role); },
    [=](remove_atom) { // Stops the children that `on_demand` no longer knows.
      auto& state = self->state;
      for (std::size_t i = 0; i < state.children.size() && !state.stopping; ++i)
        if (state.children[i].handle && is_obsolete(state, i)) state.end(state.children[i]);
    },
    [=](changed_atom, const shared<std::vector<child_spec>>& wanted) -> caf::result<void> {
      const auto promise = self->state.replacing.emplace_back(self->make_promise<void>());
      self->state.replace(*wanted);
      return promise;
    },
    [=](inspect_atom) { return describe(self->state); },
    [=](restart_atom, std::uint64_t id, const std::string& why) { return self->state.renew(id, why); },
    [=](load_atom, std::uint64_t index) { self->state.reload(index); },
  };
}

} // namespace troupe::actors::supervisor
