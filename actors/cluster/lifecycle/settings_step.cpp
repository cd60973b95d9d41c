#include "actors/cluster/lifecycle/settings_step.hpp"
#include "actors/cluster/lifecycle/config_check.hpp"
#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "actors/cluster/lifecycle/settings_client.hpp"
#include "policies/cluster/settings/follower.hpp"
#include "policies/cluster/settings/trial_problems.hpp"
#include "policies/framework/health/problems/settings_differ.hpp"
#include "policies/framework/health/problems/settings_missing.hpp"
#include "policies/framework/health/problems/settings_not_saved.hpp"
#include "policies/framework/health/problems/settings_not_synced.hpp"
#include "policies/framework/health/problems/settings_restored.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

constexpr std::chrono::seconds settings_file_check_interval{10};

std::string settings_trigger(const running_node& node) {
  auto out = to_text(node.config.components());
  // A restore changes the generation, and its backup may lack this host's report.
  if (const auto* own = node.own_record(); own && own->placed) out += std::to_string(own->placed->generation);
  for (const auto& record : node.records)
    if (record.settings_stamp != 0) out += fmt::format(" {}:{}", record.id, record.settings_stamp);
  return out;
}

std::chrono::milliseconds turn_confirmation_time(const running_node& node) {
  constexpr std::chrono::milliseconds margin{500}, limit{20'000};
  const auto members = std::ranges::count_if(node.records, [](const auto& each) { return each.has(component::store); });
  if (members < 3 || !node.config.runs(component::store)) return {};
  return std::min(std::chrono::milliseconds(node.config.link_listener().silence_ms) + margin, limit);
}

error_or<> validate_stored_values(const running_node& node, const stored_settings::value_map& values) {
  auto changed = node.config;
  if (auto applied = apply_settings(changed, values); !applied) return applied;
  // Components that wait for their settings are better off with any values that they can start with.
  if (!withheld_components(node.config).empty()) return {};
  return check_config_change(with_current_settings(node.config, {}), changed, node.context.host.disk());
}

class settings_driver final : public lifecycle_step {
public:
  settings_driver() : lifecycle_step(health::settings_not_saved) {}
  task<> run(running_node& node) override;

private:
  using follower = stored_settings::follower;

  [[nodiscard]] stored_settings::host_facts observe(const running_node& node) const;
  task<stored_settings::host_actions> exchange(running_node& node, follower& next) const;
  void perform(running_node& node, const stored_settings::host_actions& actions);
  void repair_files(const running_node& node);
  void report_differences(const running_node& node, stored_settings::value_map differences);
  void report_missing(const running_node& node) const;

  std::optional<follower> follower_;
  stored_settings::value_map reported_differences_;
  std::chrono::steady_clock::time_point files_checked_at_;
};

task<> settings_driver::run(running_node& node) {
  const auto& state = node.config.options.get<host_settings_ptr>();
  if (!state) co_return;
  // A trial that was saved as passed must not be reverted because a later action has failed.
  if (!follower_ || (follower_->is<follower::on_trial>() && !state->copy.trial)) {
    files_checked_at_ = node.context.steady_now();
    follower_.emplace(settings_catalog(), state->copy, state->current(), state->overrides, files_checked_at_);
  }
  repair_files(node);
  // A transition takes effect only after its actions have succeeded. Otherwise the next pass repeats it.
  auto next = follower_.value();
  auto actions = next.tick(observe(node));
  for (;;) {
    perform(node, actions);
    follower_ = next;
    if (!actions.send_request) break;
    actions = co_await exchange(node, next);
  }
  report_missing(node);
}

stored_settings::host_facts settings_driver::observe(const running_node& node) const {
  stored_settings::host_facts host{
      .now = node.context.steady_now(),
      .trigger = settings_trigger(node),
      .assigned = node.config.components(),
      .running = node.config.running(),
      .is_serving = node.serving,
      .lacks_settings = !withheld_components(node.config).empty(),
      .has_saved_copy = settings_state(node.config).copy.serial > 0,
      .cluster_size = std::ssize(node.records),
      .turn_confirmation = turn_confirmation_time(node),
      .validate = [&node](const auto& values) { return validate_stored_values(node, values); }};
  if (!follower_.value().is<follower::settled>())
    host.problems = stored_settings::trial_problems(health::problems_of(node.context.actor->self().system()),
                                                    node.config.node_name);
  return host;
}

task<stored_settings::host_actions> settings_driver::exchange(running_node& node, follower& next) const {
  auto request = settings_request(node.config);
  request.report.failure = next.failure();
  request.wants_turn = next.is<follower::awaiting_turn>();
  stored_settings::host_actions actions;
  try {
    const auto response = co_await request_settings(node.context, node.config, request);
    actions = response ? next.on_response(observe(node), *response) : next.on_unsupported(observe(node));
  } catch (const command_error& error) {
    next.on_error(observe(node), error.what());
  }
  node.problems.set(health::settings_not_synced, "", next.request_error());
  co_return actions;
}

void settings_driver::perform(running_node& node, const stored_settings::host_actions& actions) {
  auto& host = node.context.host;
  if (actions.save) save_settings(node.config, host, *actions.save);
  if (actions.apply) {
    write_settings_files(node.config, host.disk(), actions.apply->values);
    settings_state(node.config).set_current(*actions.apply);
  }
  if (actions.differences) report_differences(node, *actions.differences);
  const bool reverts = !actions.revert.empty();
  if (reverts && !revert_settings(node.config, host, actions.revert)) throw command_error("cannot revert the settings");
  if (actions.restart) node.restart(reverts ? "the new settings do not work" : "the cluster's settings changed");
}

/// Components read some of the files at each use, and the next start needs stored-settings.json.
void settings_driver::repair_files(const running_node& node) {
  auto& state = settings_state(node.config);
  if (state.copy.serial == 0) return;
  if (!state.damage.empty()) node.problems.record(health::settings_restored, "", std::exchange(state.damage, {}));
  const auto now = node.context.steady_now();
  if (now - files_checked_at_ < settings_file_check_interval) return;
  if (repair_saved_settings(node.config, node.context.host.disk()))
    node.problems.record(health::settings_restored, "", "a file of the settings had changed and was written again");
  files_checked_at_ = now;
}

void settings_driver::report_differences(const running_node& node, stored_settings::value_map differences) {
  for (const auto& [name, error] : settings_state(node.config).flag_errors)
    if (differences.contains(name)) differences[name] = error;
  for (const auto& each : stored_settings::without(reported_differences_, differences))
    node.problems.set(health::settings_differ, each.first, "");
  for (const auto& [name, cause] : differences)
    node.problems.set(health::settings_differ, name, cause);
  reported_differences_ = std::move(differences);
}

void settings_driver::report_missing(const running_node& node) const {
  const auto withheld = withheld_components(node.config);
  auto cause = follower_.value().failure().cause;
  if (cause.empty()) cause = settings_state(node.config).damage;
  if (cause.empty()) cause = follower_.value().request_error();
  if (withheld.empty() || cause.empty()) return node.problems.set(health::settings_missing, "", "");
  node.problems.set(health::settings_missing, "",
                    fmt::format("{} cannot serve without the cluster's settings: {}", to_text(withheld), cause));
}

} // namespace

step_ptr settings_step() { return std::make_unique<settings_driver>(); }

} // namespace troupe::actors::cluster
