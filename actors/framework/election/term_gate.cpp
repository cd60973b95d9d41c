#include "actors/framework/election/term_gate.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/dated.hpp"
#include "policies/framework/election/term.hpp"
#include "policies/framework/health/problems/leader_blocked.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::actors::election {

namespace {

namespace terms = policies::election;

constexpr std::string_view api_role = "apiserver", informer_roles = "informer/";
constexpr caf::timespan fence_timeout = std::chrono::seconds(10);
constexpr std::chrono::seconds blocked_grace{30};

bool is_fencing_disabled() { return active(policies::mutations::bug::unfenced_leader); }

/// Starts low, because an informer that was just created gets its cache within milliseconds.
caf::timespan gate_backoff(unsigned failures) {
  return policies::queueing::backoff_delay(std::chrono::milliseconds(1), std::chrono::milliseconds(512), failures);
}

/// Starts low, because an informer that is still opening its watch can miss the bookmark that it waits for.
caf::timespan catch_up_timeout(unsigned timeouts) {
  return policies::queueing::backoff_delay(std::chrono::milliseconds(250), std::chrono::seconds(16), timeouts);
}

struct term_gate_state {
  static inline const char* name = "term_gate";
  using self_pointer = stateful<term_gate_state>*;
  explicit term_gate_state(self_pointer s) : self(s) {}

  struct gated_role {
    informer::dated_informer_actor provider;
    caf::strong_actor_ptr revealed; ///< What the subscribers were told.
    std::set<caf::actor> subscribers;
    std::uint64_t attempt = 0; ///< Identifies the request or timer in progress, if any.
    unsigned failures = 0, timeouts = 0;
  };

  void subscribe(const std::string& role, const caf::actor& subscriber);
  void unsubscribe(const std::string& role, const caf::actor& subscriber);
  void reveal(const std::string& role, const caf::strong_actor_ptr& provider);
  void api_changed();
  void informer_changed(const std::string& role, const informer::dated_informer_actor& provider);
  task<> fence();
  task<> catch_up(std::string role);
  void forward(const shared<apiserver::call>& request);
  void check_invariants() const;
  void report(const std::string& subject, const std::string& cause) const;
  [[nodiscard]] bool is_current(const std::string& role, std::uint64_t attempt) const {
    const auto found = roles.find(role);
    return found != roles.end() && found->second.attempt == attempt;
  }

  self_pointer self;
  directory::directory_actor directory;
  std::string term;
  api::object_key lease;
  apiserver::user holder;
  apiserver::apiserver_actor api;
  health::reporter problems;
  std::map<std::string, gated_role> roles;
  std::uint64_t attempts = 0;
  bool fenced = false;               ///< Earlier terms can write no type other than those in `unfenced`.
  std::vector<std::string> unfenced; ///< The types whose shard has not responded yet.
  std::uint64_t fence_attempt = 0;
  unsigned fence_failures = 0;
};

void term_gate_state::subscribe(const std::string& role, const caf::actor& subscriber) {
  if (role != api_role && !role.starts_with(informer_roles))
    return self->send(directory, watch_atom::value, role, subscriber);
  const auto [entry, is_new] = roles.try_emplace(role);
  self->demonitor(subscriber); // One monitor is enough for all of its roles.
  self->monitor(subscriber);
  entry->second.subscribers.insert(subscriber);
  if (entry->second.revealed) notify(subscriber, peer_atom::value, role, entry->second.revealed);
  if (is_new && role != api_role)
    dependencies(self, directory)
        .watch(roles::informer_of(role.substr(informer_roles.size())),
               [this, role](const auto& provider) { informer_changed(role, provider); });
}

void term_gate_state::unsubscribe(const std::string& role, const caf::actor& subscriber) {
  const auto found = roles.find(role);
  if (found == roles.end()) return notify(caf::actor_cast<caf::actor>(directory), cancel_atom::value, role, subscriber);
  found->second.subscribers.erase(subscriber);
  if (!found->second.subscribers.empty() || role == api_role) return;
  roles.erase(found);
  problems.clear(health::leader_blocked, role.substr(informer_roles.size()));
  dependencies(self, directory).forget(roles::informer_of(role.substr(informer_roles.size())));
}

void term_gate_state::reveal(const std::string& role, const caf::strong_actor_ptr& provider) {
  auto& entry = roles[role];
  if (std::exchange(entry.revealed, provider) == provider) return;
  for (const auto& subscriber : entry.subscribers)
    notify(subscriber, peer_atom::value, role, provider);
}

void term_gate_state::api_changed() {
  reveal(std::string(api_role), api ? caf::actor_cast<caf::strong_actor_ptr>(self) : nullptr);
  start_task(fence());
}

void term_gate_state::informer_changed(const std::string& role, const informer::dated_informer_actor& provider) {
  auto& entry = roles.at(role);
  entry.provider = provider;
  entry.attempt = 0;
  entry.failures = 0;
  if (!provider) problems.clear(health::leader_blocked, role.substr(informer_roles.size()));
  reveal(role, is_fencing_disabled() ? caf::actor_cast<caf::strong_actor_ptr>(provider) : nullptr);
  start_task(catch_up(role));
}

task<> term_gate_state::fence() {
  if (!api || (fenced && unfenced.empty())) co_return;
  const auto attempt = ++fence_attempt;
  auto get_lease = *apiserver::get(holder, {"coordination.k8s.io", "v1", "leases"}, lease);
  get_lease.query[terms::fence_option] = "true";
  const auto request = share(std::move(get_lease));
  const auto result = co_await apiserver::client(self->core(), api, fence_timeout).execute(request).or_error();
  if (attempt != fence_attempt) co_return;
  const auto subject = "leases.coordination.k8s.io/" + lease.text();
  auto outcome = apiserver::check_response(result);
  if (outcome) {
    const auto& response = *result;
    if (!std::exchange(fenced, true)) unfenced = response->warnings;
    std::erase_if(unfenced, [&](const auto& type) { return std::ranges::count(response->warnings, type) == 0; });
    for (const auto& [role, entry] : roles)
      if (entry.attempt == 0) start_task(catch_up(role));
    check_invariants();
    if (unfenced.empty()) co_return problems.clear(health::leader_blocked, subject);
    outcome = failure("the shard of " + unfenced.front() + " does not respond");
  }
  report(subject, "cannot fence the previous leader: " + outcome.error().message());
  self->after("fence", gate_backoff(++fence_failures), [this, attempt] {
    if (attempt == fence_attempt) start_task(fence());
  });
}

task<> term_gate_state::catch_up(std::string role) {
  auto* entry = &roles.at(role);
  if (!entry->provider || entry->revealed || (!fenced && !active(policies::mutations::bug::unfenced_catch_up)))
    co_return;
  const auto type = role.substr(informer_roles.size());
  if (std::ranges::count(unfenced, type) > 0) co_return;
  const auto attempt = entry->attempt = ++attempts;
  check_invariants();
  const informer::client source(self->core(), entry->provider, catch_up_timeout(entry->timeouts));
  const std::int64_t latest = -1;
  const auto reached = co_await source.wait_for_revision(latest).or_error();
  if (!is_current(role, attempt)) co_return;
  entry = &roles.at(role);
  if (reached) {
    problems.clear(health::leader_blocked, type);
    co_return reveal(role, caf::actor_cast<caf::strong_actor_ptr>(entry->provider));
  }
  if (reached.error() == caf::sec::request_timeout) ++entry->timeouts;
  report(type, fmt::format("cannot bring its cache of {} up to date: {}", type, text_of(reached.error())));
  self->after("catch_up", gate_backoff(++entry->failures), [this, role, attempt] {
    if (is_current(role, attempt)) start_task(catch_up(role));
  });
}

/// A cache that was brought up to date any earlier could miss the last writes of the previous leader.
void term_gate_state::check_invariants() const {
  for (const auto& [role, entry] : roles)
    invariant(entry.attempt == 0 || (fenced && std::ranges::count(unfenced, role.substr(informer_roles.size())) == 0),
              "a leader brings a cache up to date only after earlier terms are fenced for its type");
}

void term_gate_state::report(const std::string& subject, const std::string& cause) const {
  problems.raise(health::leader_blocked, subject, fmt::format("the leader of {} {}", lease.name, cause), blocked_grace);
}

void term_gate_state::forward(const shared<apiserver::call>& request) {
  if (!api) return self->make_untyped_promise().deliver(make_error(errc::unavailable, "no API server is connected"));
  auto stamped = *request;
  const bool is_read = stamped.what == apiserver::verb::get || stamped.what == apiserver::verb::list;
  if (!is_read && !is_fencing_disabled()) stamped.query[terms::term_option] = term;
  // A delegated request would not fail when the link to a remote API server closes.
  const auto promise = self->make_promise<shared<apiserver::reply>>();
  apiserver::client(self->core(), api, std::chrono::minutes(1))
      .execute(share(std::move(stamped)))
      .then([promise](const shared<apiserver::reply>& response) { promise.deliver(response); },
            [promise](caf::error& error) { promise.deliver(std::move(error)); });
}

api::json::object describe_gate(const term_gate_state& s) {
  std::vector<std::string> awaited;
  for (const auto& [role, entry] : s.roles)
    if (!entry.revealed) awaited.push_back(role);
  return {{"term", s.term},
          {"fenced", s.fenced && s.unfenced.empty()},
          {"waitingFor", listed(awaited, [](const auto& role) { return api::json::string(role); })}};
}

caf::behavior term_gate(term_gate_state::self_pointer self, const directory::directory_actor& directory,
                        const std::string& term, const apiserver::user& holder) {
  auto& s = self->state;
  s.directory = directory;
  s.term = term;
  s.lease = {std::string(terms::lease_namespace), std::string(terms::lease_of(term))};
  s.holder = holder;
  s.problems = health::reporter(*self);
  self->set_down_handler([&s](caf::down_msg& down) {
    for (auto& [role, entry] : s.roles)
      std::erase_if(entry.subscribers, [&](const auto& each) { return each.address() == down.source; });
  });
  dependencies(self, directory).bind(roles::api_server, s.api, [&s] { s.api_changed(); });
  tell_state(self, [&s] { return describe_gate(s); });
  return {
      [&s](call_atom, const shared<apiserver::call>& request) {
        s.forward(request);
        return caf::delegated<shared<apiserver::reply>>();
      },
      [&s](watch_atom, const std::string& role, const caf::actor& subscriber) { s.subscribe(role, subscriber); },
      [&s](cancel_atom, const std::string& role, const caf::actor& subscriber) { s.unsubscribe(role, subscriber); },
      [&s](lookup_atom lookup, const std::string& role) { return s.self->delegate(s.directory, lookup, role); },
      [&s](offer_atom offer, const std::string& role, const caf::strong_actor_ptr& provider) {
        s.self->send(s.directory, offer, role, provider);
      },
      [self](stop_atom) { self->quit(); },
  };
}

} // namespace

caf::actor spawn_term_gate(caf::local_actor& parent, const directory::directory_actor& directory,
                           const std::string& term, const apiserver::user& holder) {
  return parent.spawn(term_gate, directory, term, holder);
}

} // namespace troupe::actors::election
