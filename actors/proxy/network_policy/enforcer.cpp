#include "actors/proxy/network_policy/enforcer.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/proxy/network_policy/start_gate.hpp"
#include "actors/proxy/sync_loop.hpp"
#include "policies/framework/health/problems/network_policies_not_enforced.hpp"
#include "policies/proxy/interface/peer.hpp"
#include "policies/proxy/network_policy/planner.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::network_policy {

namespace {

namespace model = policies::network_policy;

/// So many policies get an event when the kernel refuses the table.
constexpr std::size_t warned_max = 20;

const std::map<api::group_resource, model::input>& followed_types() {
  static const std::map<api::group_resource, model::input> all{{model::policies_type, model::input::policies},
                                                               {{"", "namespaces"}, model::input::namespaces},
                                                               {model::peers_type, model::input::peers},
                                                               {{"", "pods"}, model::input::own_pods}};
  return all;
}

struct enforcer_state {
  static inline const char* name = "network_policy";
  using self_pointer = stateful<enforcer_state, enforcer_actor::base>*;
  explicit enforcer_state(self_pointer s) : self(s) {}

  void store(model::input what, const informer::update& u);
  void changed(const informer::update& u);
  void settle();
  void write();
  void report_skipped(const api::object& policy);
  void report_limited();
  void check();
  void check_idle();
  void answered(bool was_write, bool there);
  void failed(const caf::error& e);
  template <class... Ts> void ask_kernel(bool is_write, Ts&&... xs);

  self_pointer self;
  enforcer_config config;
  events::recorder_actor recorder;
  events::node_condition unavailable{"NetworkPolicyUnavailable"};
  kernel_actor kernel; ///< null while there is no table
  model::planner plan;
  start_gate gate{self->core(), plan.objects(model::input::policies)};
  std::set<model::input> synced;
  std::set<api::object_key> limited; ///< as last reported
  events::reminder reminder;
  bool known = false; ///< the kernel holds what was taken from the plan
  bool dirty = false; ///< the plan may have something new
  sync_loop loop{self->core(), [this] { write(); }};
  actor_timer check_timer{self->core(), "check", [this] { check(); }};
};

void enforcer_state::store(model::input what, const informer::update& u) {
  if (u.replace) {
    api::object_table before = plan.objects(what), now;
    informer::apply(now, u);
    for (auto& object : before)
      if (!now.find(object->key())) plan.put(what, object->key(), nullptr);
  }
  for (auto& c : u.changes)
    plan.put(what, (c.after ? c.after : c.before)->key(), c.after);
  if (what == model::input::policies)
    for (auto& c : u.changes)
      if (c.after) report_skipped(*c.after);
}

void enforcer_state::changed(const informer::update& u) {
  const auto what = followed_types().at(u.type);
  if (!config.ignores_policies) store(what, u);
  if (what == model::input::policies) gate.policies_changed();
  synced.insert(what);
  if (known && !kernel && plan.objects(model::input::policies).empty()) return;
  dirty = true;
  settle();
}

void enforcer_state::settle() {
  if ((dirty || !known) && synced.size() == followed_types().size()) loop.request();
}

template <class... Ts> void enforcer_state::ask_kernel(bool is_write, Ts&&... xs) {
  loop.begin_job();
  self->request(kernel, config.kernel_timeout, std::forward<Ts>(xs)...)
      .then([this, is_write](bool there) { answered(is_write, there); }, [this](caf::error& e) { failed(e); });
}

void enforcer_state::report_skipped(const api::object& policy) {
  if (const auto skipped = model::read_policy(policy).skipped_rules)
    events::record(recorder, apiserver::node(config.node_name), "network-policy", config.node_name, policy, true,
                   "TooManyRules",
                   fmt::format("{} rules allow no traffic, because the policy has too many combinations of peers and "
                               "ports; split it into smaller policies",
                               skipped));
}

void enforcer_state::report_limited() {
  std::size_t reported = 0;
  for (auto& key : plan.limited())
    if (!limited.contains(key) && ++reported <= warned_max)
      events::record(recorder, apiserver::node(config.node_name), "network-policy", config.node_name,
                     *plan.objects(model::input::policies).find(key), true, "TooManyRules",
                     fmt::format("some rules allow no traffic on node {}, because the policies of the namespace have "
                                 "too many rules, selectors or selected pods; combine or remove rules",
                                 config.node_name));
  limited = plan.limited();
}

/// The first job also removes a table that an earlier process has left.
void enforcer_state::write() {
  dirty = false;
  auto change = std::make_shared<const model::change>(plan.take(!known));
  report_limited();
  gate.write_started();
  if (change->empty()) return gate.write_succeeded();
  if (!kernel) {
    kernel = config.make_kernel(*self);
    self->link_to(kernel);
  }
  ask_kernel(true, write_atom::value, kernel_job{std::move(change)});
}

/// Somebody may have flushed the packet filter, as a restart of nftables.service does.
void enforcer_state::check() {
  if (!kernel) return check_idle();
  check_timer.start(config.check);
  if (!known || !loop.is_idle()) return;
  ask_kernel(false, status_atom::value);
  if (!reminder.is_due_after(config.check)) return;
  for (const auto& policy : plan.objects(model::input::policies))
    report_skipped(*policy);
  limited.clear();
  report_limited();
}

/// Loading a saved ruleset can bring back the table of policies that were deleted since.
void enforcer_state::check_idle() {
  if (!config.has_table) return;
  if (!config.has_table()) return check_timer.start(tick_delay(self->clock(), config.idle_check));
  spdlog::warn("network_policy: outdated_table_found");
  known = false;
  settle();
}

void enforcer_state::answered(bool was_write, bool there) {
  loop.end_job();
  known = was_write || there;
  if (!known) spdlog::warn("network_policy: table_lost");
  if (!known) gate.table_lost("");
  if (was_write) gate.write_succeeded();
  if (was_write) unavailable.clear();
  if (was_write) health::reporter(*self).set(health::network_policies_not_enforced, config.node_name, "");
  if (was_write && !there) {
    self->unlink_from(kernel);
    caf::anon_send_exit(std::exchange(kernel, nullptr), caf::exit_reason::user_shutdown);
  }
  if (kernel) check_timer.start(config.check);
  if (!kernel && config.has_table) check_timer.restart(tick_delay(self->clock(), config.idle_check));
  settle();
}

void enforcer_state::failed(const caf::error& e) {
  // A change fails where the table has just been flushed; only a whole table that is refused is worth telling.
  if (!known) unavailable.set("RulesNotWritten", "NetworkPolicies may not be enforced: " + text_of(e));
  if (!known && recorder) {
    std::size_t told = 0;
    for (auto& policy : plan.objects(model::input::policies)) {
      if (++told > warned_max) break;
      events::record(recorder, apiserver::node(config.node_name), "network-policy", config.node_name, *policy, true,
                     "NotEnforced", "node " + config.node_name + " cannot apply the policy's rules: " + text_of(e));
    }
  }
  gate.table_lost(known ? "" : text_of(e));
  known ? loop.end_job() : loop.end_job_with_backoff();
  spdlog::error("network_policy: table_failed error=\"{}\"", text_of(e));
  health::reporter(*self).set(health::network_policies_not_enforced, config.node_name, text_of(e));
  known = false;
  settle();
}

api::json::object describe(const enforcer_state& s) {
  return {{"synced", s.synced.size() == followed_types().size()},
          {"policies", s.plan.objects(model::input::policies).size()},
          {"peers", s.plan.objects(model::input::peers).size()},
          {"ownPods", s.plan.objects(model::input::own_pods).size()},
          {"table", static_cast<bool>(s.kernel)},
          {"kernelKnown", s.known},
          {"retryAfterMs", s.loop.retry_delay_ms()}};
}

enforcer_actor::behavior_type enforcer(enforcer_state::self_pointer self, const directory::directory_actor& directory,
                                       enforcer_config config) {
  self->state.loop.configure({config.settle, config.retry_min, config.retry_max});
  self->state.config = std::move(config);
  const dependencies needs(self, directory);
  needs.bind(roles::event_recorder, self->state.recorder);
  self->state.unavailable.bind(needs);
  for (auto& [type, what] : followed_types())
    needs.follow(type.text(), what == model::input::own_pods ? self->state.config.node_name : std::string());
  directory::offer(directory, roles::policy_gate_of(self->state.config.node_name), self);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](make_atom, const std::string& pod) -> caf::result<std::string> { return self->state.gate.hold(pod); },
  };
}

} // namespace

enforcer_actor spawn_enforcer(caf::local_actor& parent, const directory::directory_actor& directory,
                              enforcer_config config) {
  return parent.spawn(enforcer, directory, std::move(config));
}

} // namespace troupe::actors::network_policy
