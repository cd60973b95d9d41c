#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "actors/apiserver/context.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/settings/discovery.hpp"
#include "actors/framework/settings/table.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/framework/health/problems/clock_implausible.hpp"
#include "policies/framework/health/problems/component_unavailable.hpp"
#include "policies/framework/health/problems/node_address_unreachable.hpp"
#include "policies/framework/health/problems/node_isolated.hpp"
#include "policies/framework/health/problems/node_restarting.hpp"
#include "policies/framework/health/problems/node_unreachable.hpp"
#include "policies/framework/health/problems/settings_differ.hpp"
#include "policies/framework/health/problems/settings_missing.hpp"
#include "policies/framework/health/problems/settings_not_saved.hpp"
#include "policies/framework/health/problems/settings_not_synced.hpp"
#include "policies/framework/health/problems/settings_restored.hpp"
#include "policies/framework/health/problems/shard_degraded.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

constexpr std::chrono::milliseconds settings_request_timeout{1500}, settings_retry_delay{100};

host_settings& settings_state(const cluster_config& config) { return *config.options.get<host_settings_ptr>(); }

api::result<void> validate_settings_object(const api::json::object& object, bool is_secret) {
  return stored_settings::validate_object(settings_catalog(), object, is_secret);
}

void read_flags(host_settings& state, const cluster_config& config) {
  std::size_t bytes = 0;
  auto arguments = overriding_flags(config);
  const auto& secret = config.options.get<discovery_options>().given_secret;
  // Other hosts use the secret only to join.
  const bool has_api = config.components().has(component::apiserver);
  if (!has_api || !secret.empty()) arguments.erase(stored_settings::discovery_setting);
  if (has_api && !secret.empty()) {
    state.flags[stored_settings::discovery_setting] = secret;
    state.overrides[stored_settings::discovery_setting] = stored_settings::digest_of(secret);
  }
  state.host_bound = host_bound_flags(config);
  for (const auto& [name, argument] : arguments) {
    auto value = read_setting(name, argument);
    if (value && bytes + value->size() > stored_settings::value_bytes_max)
      value = troupe::failure("the files of this host's flags are too large");
    state.overrides[name] = value ? stored_settings::digest_of(*value) : "";
    if (value) {
      bytes += value->size();
      state.flags[name] = std::move(*value);
    } else {
      state.flag_errors[name] = fmt::format("the cluster cannot store --{}: {}", name, value.error());
    }
  }
}

void load_settings(host_settings& state, const cluster_config& config, node_disk& disk, bool cluster_has_settings) {
  const auto file = settings_file(config);
  if (config.settings_serial == 0 && !disk.exists(file)) {
    // No placement equals this set, so the cluster's first values are saved even if they are empty.
    constexpr auto all = policies::cluster::placeable_components | policies::cluster::replaceable_components;
    state.copy.applied.components = cluster_has_settings ? config.flags_only : all;
    return;
  }
  const auto content = disk.load(file);
  if (!content)
    state.damage = content.error().message();
  else if (auto copy = stored_settings::decode_local_copy(*content, config.cluster_id, config.settings_serial))
    state.copy = std::move(*copy);
  else
    state.damage = fmt::format("cannot use {}: {}", file, copy.error());
}

/// A failure leaves `next` unchanged. The lifecycle then repeats the request, and reports if that fails too.
task<> fetch_at_start(node_context context, const cluster_config& config, stored_settings::local_copy& next) {
  const bool has_copy = next.serial > 0 && next.applied.components.has_all(config.components());
  const auto deadline = context.steady_now() + std::chrono::seconds(has_copy ? 0 : 5);
  auto request = settings_request(config);
  request.is_starting = true;
  for (;;) {
    try {
      const auto response = co_await request_settings(context, config, request);
      if (response && (response->revision > 0 || config.settings_serial > 0))
        next.applied = {response->values, response->components};
      co_return;
    } catch (const command_error& error) {
      if (context.steady_now() >= deadline) {
        spdlog::warn("troupe: settings_not_fetched why=\"{}\"", error.what());
        co_return;
      }
    }
    co_await context.pause(settings_retry_delay);
  }
}

/// The first host starts with its own zone as a stored value, so it needs no restart when the cluster has taken it.
void adopt_host_time_zone(node_host& host, const host_settings& state, stored_settings::local_copy& next) {
  if (state.overrides.contains(stored_settings::time_zone_setting)) return;
  const auto zone = host.time_zone();
  if (!zone)
    spdlog::warn("troupe: time_zone_unknown why=\"{}; CronJobs use UTC until you set time-zone\"",
                 zone.error().message());
  else if (*zone != "UTC")
    next.applied.values[stored_settings::time_zone_setting] = *zone;
}

/// Applies the newest values that fit this host's flags and release.
void apply_usable_settings(cluster_config& config, host_settings& state, stored_settings::local_copy& next) {
  for (;;) {
    auto changed = config;
    const auto usable = next.usable(state.overrides);
    const auto applied = apply_settings(changed, stored_settings::without(usable.values, state.overrides));
    if (applied) {
      config = std::move(changed);
      return state.set_current(usable);
    }
    const auto& error = applied.error().message();
    if (!next.note_failure(state.overrides, error)) throw command_error(error);
  }
}

bool remove_other_files(node_disk& disk, const std::filesystem::path& root, const std::string& prefix,
                        const stored_settings::value_map& files) {
  const auto directory = (root / prefix).parent_path();
  bool changed = false;
  for (const auto& name : unwrap(disk.list(directory))) {
    const auto below = fmt::format("{}{}/", prefix, name);
    if (const auto first = files.lower_bound(below); first != files.end() && first->first.starts_with(below)) {
      changed |= remove_other_files(disk, root, below, files);
    } else if (!files.contains(prefix + name)) {
      unwrap(disk.remove(directory / name));
      changed = true;
    }
  }
  return changed;
}

/// Makes the directory of the settings' files match `values`. Returns whether it had to change anything.
bool write_settings_files(const cluster_config& config, node_disk& disk, const stored_settings::value_map& values) {
  const std::filesystem::path root = settings_directory(config.data_dir);
  if (values.empty() && !disk.exists(root)) return false;
  const auto files = settings_files(stored_settings::without(values, settings_state(config).overrides));
  bool changed = disk.exists(root) && remove_other_files(disk, root, "", files);
  for (const auto& [path, content] : files) {
    if (const auto found = disk.load(root / path); found && *found == content) continue;
    unwrap(disk.create_directory((root / path).parent_path()));
    unwrap(disk.save_private(root / path, content));
    changed = true;
  }
  return changed;
}

/// Replaces stored-settings.json if `next` differs from it, and records its serial number in cluster.json.
void save_settings(cluster_config& config, node_host& host, stored_settings::local_copy next) {
  auto& state = settings_state(config);
  if (next != state.copy) {
    next.cluster_id = config.cluster_id;
    next.serial = std::max(next.serial, config.settings_serial) + 1;
    unwrap(host.disk().save_private(settings_file(config), encode(next)));
    state.copy = std::move(next);
  }
  const auto flags_only = config.flags_only & config.components();
  if (state.copy.serial <= config.settings_serial && flags_only == config.flags_only) return;
  auto updated = config;
  updated.settings_serial = std::max(state.copy.serial, config.settings_serial);
  updated.flags_only = flags_only;
  unwrap(save_instance(updated, host));
  config.settings_serial = updated.settings_serial;
  config.flags_only = flags_only;
}

} // namespace

stored_settings::sync_request settings_request(const cluster_config& config) {
  const auto& state = settings_state(config);
  const auto running = stored_settings::digest_of(stored_settings::without(state.current().values, state.overrides));
  return {.report = {running, state.overrides, config.flags_only & config.components(), state.failure,
                     /*knows_extensions=*/true, state.host_bound, stored_settings::current_generation},
          .flags = state.flags,
          .is_degraded = withheld_components(config).has(component::apiserver),
          .time_zone = state.current().values[stored_settings::time_zone_setting]};
}

task<std::optional<stored_settings::sync_response>> request_settings(node_context context, const cluster_config& config,
                                                                     stored_settings::sync_request request) {
  auto& disk = context.host.disk();
  const auto servers = api_servers(config, !request.is_starting, disk);
  cluster_request message{{},
                          unwrap(trust_of(config, disk)),
                          "POST",
                          "settings/sync",
                          api::json::serialize(to_json(request)),
                          settings_request_timeout};
  std::string error = servers.empty() ? "no API server is known" : "";
  for (const auto& server : servers) {
    message.server = server;
    const auto response = co_await context.send(message);
    if (response && response->ok())
      co_return unwrap(policies::documents::read_object(response->body).and_then(stored_settings::read_sync_response));
    if (!response || response->code != 404)
      error = fmt::format("{}: {}", to_text(server), response ? response->message() : response.error().message());
  }
  if (!error.empty()) throw command_error(error);
  co_return std::nullopt;
}

task<> adopt_settings(node_context context, cluster_config& config, bool is_connected) {
  if (config.minimal_controllers) co_return;
  auto& disk = context.host.disk();
  const auto state = std::make_shared<host_settings>();
  config.options.edit<host_settings_ptr>() = state;
  config.options.edit<apiserver::server_context>().validate_settings = validate_settings_object;
  const bool cluster_has_settings =
      config.settings_serial > 0 || std::ranges::any_of(saved_roster(config.data_dir, disk),
                                                        [](const auto& node) { return node.settings_stamp != 0; });
  read_flags(*state, config);
  load_settings(*state, config, disk, cluster_has_settings);
  auto next = state->copy;
  next.note_start(state->overrides);
  if (next.serial > 0) next.applied = restricted_to(settings_catalog(), next.applied, config.components());
  state->set_current(next.applied);
  // A node may join before the first node has stored its flags.
  const bool is_new = disk.exists(std::filesystem::path(config.data_dir) / initializing_marker);
  if (is_new && config.node_id == 1 && saved_roster(config.data_dir, disk).empty())
    adopt_host_time_zone(context.host, *state, next);
  if (is_connected && (cluster_has_settings || is_new) && !next.trial && next.failure.digest.empty())
    co_await fetch_at_start(context, config, next);
  apply_usable_settings(config, *state, next);
  state->failure = next.failure;
  save_settings(config, context.host, next);
  write_settings_files(config, disk, state->current().values);
  if (!withheld_components(config).has(component::apiserver)) co_return;
  config.options.edit<apiserver::server_context>().lacks_settings = true;
  // The default retention could delete backups.
  config.options.edit<backup::schedule_config>().interval = std::chrono::seconds(0);
}

cluster_config preview_settings(cluster_config config, node_disk& disk, const std::string& scratch_directory) {
  const auto state = std::make_shared<host_settings>();
  config.options.edit<host_settings_ptr>() = state;
  read_flags(*state, config);
  load_settings(*state, config, disk, /*cluster_has_settings=*/true);
  auto data_dir = std::exchange(config.data_dir, scratch_directory);
  apply_usable_settings(config, *state, state->copy);
  write_settings_files(config, disk, state->current().values);
  config.data_dir = std::move(data_dir);
  return config;
}

bool revert_settings(const cluster_config& config, node_host& host, const std::string& cause) {
  const auto& state = config.options.get<host_settings_ptr>();
  if (!state) return false;
  auto next = state->copy;
  // A valid time zone cannot be the cause, so a start without it would only hide the error.
  const auto used = stored_settings::without(next.usable(state->overrides).values, state->overrides);
  if (!next.trial && used.size() == 1 && used.contains(stored_settings::time_zone_setting)) return false;
  const bool restarts = next.note_failure(state->overrides, cause);
  if (next == state->copy) return false;
  const auto saved = host.disk().save_private(settings_file(config), encode(next));
  if (!saved) spdlog::error("troupe: settings_not_reverted why=\"{}\"", saved.error().message());
  if (saved && restarts) spdlog::warn("troupe: settings_reverted why=\"{}\"", cause);
  return saved && restarts;
}

namespace {

/// A host passes its trial when it has been healthy for the first duration. It fails if it has a new problem after the
/// second, or has not reported after the third.
constexpr std::chrono::milliseconds trial_healthy_for{1'500}, trial_problem_timeout{20'000}, trial_timeout{60'000};
/// The cause of a failure, such as a missing directory, can go away without a change of the settings.
constexpr std::chrono::minutes failed_settings_retry{5};
constexpr std::chrono::seconds settings_backoff_max{4}, settings_file_check_interval{10};

/// Returns the cause of one problem for each reason.
stored_settings::value_map ongoing_problems(const running_node& node) {
  stored_settings::value_map out;
  const auto is_fault_of_peer = [own = "nodes/" + node.config.node_name](const health::listed_problem& problem) {
    // This host's settings can make a peer's address unreachable.
    return problem.subject.starts_with("nodes/") && problem.subject != own &&
           problem.reason != health::node_address_unreachable.reason;
  };
  for (const auto& each : health::problems_of(node.context.actor->self().system()))
    if (each.ongoing && !each.warning && !each.reason.starts_with("Settings") && !is_fault_of_peer(each))
      out[each.reason] = each.cause;
  // These do not depend on this host's settings, so they must not fail a trial.
  for (const auto* reason :
       {health::node_unreachable.reason, health::node_isolated.reason, health::node_restarting.reason,
        health::component_unavailable.reason, health::clock_implausible.reason, health::shard_degraded.reason})
    out.erase(reason);
  return out;
}

/// The result changes whenever this host's values may have changed.
std::string settings_trigger(const running_node& node) {
  auto out = to_text(node.config.components());
  // A restore changes the generation, and its backup may lack this host's report.
  if (const auto* own = node.own_record(); own && own->placed) out += std::to_string(own->placed->generation);
  for (const auto& record : node.records)
    if (record.settings_stamp != 0) out += fmt::format(" {}:{}", record.id, record.settings_stamp);
  return out;
}

/// A member of the store that has just stalled looks reachable until its link times out. The cluster then takes the
/// turn back.
std::chrono::milliseconds turn_confirmation_time(const running_node& node) {
  constexpr std::chrono::milliseconds margin{500}, limit{20'000};
  const auto members = std::ranges::count_if(node.records, [](const auto& each) { return each.has(component::store); });
  if (members < 3 || !node.config.runs(component::store)) return {};
  return std::min(std::chrono::milliseconds(node.config.link_listener().silence_ms) + margin, limit);
}

class settings_follower final : public lifecycle_step {
public:
  settings_follower() : lifecycle_step(health::settings_not_saved) {}
  task<> run(running_node& node) override;

private:
  using time_point = std::chrono::steady_clock::time_point;
  using optional_response = std::optional<stored_settings::sync_response>;

  bool passes_trial(running_node& node);
  void check_files(const running_node& node);
  void report_missing(const running_node& node) const;
  void report_differences(const running_node& node, stored_settings::value_map differences);
  task<> synchronize(running_node& node);
  task<optional_response> send(running_node& node);
  bool apply(running_node& node, const stored_settings::sync_response& response);

  host_settings_ptr state_;
  std::string synced_; ///< The trigger at the last complete exchange
  std::string sync_error_;
  stored_settings::value_map differences_;
  bool wants_turn_ = false;
  std::chrono::seconds backoff_{0};
  time_point began_, failed_at_, retry_at_, checked_at_;
  std::optional<time_point> healthy_since_, turn_since_;
};

/// Restarts with the previous values if the trial has failed.
bool settings_follower::passes_trial(running_node& node) {
  const auto now = node.context.steady_now();
  const auto problems = stored_settings::without(ongoing_problems(node), state_->copy.known_problems);
  std::string cause;
  if (!problems.empty() && node.serving && now - began_ > trial_problem_timeout)
    cause = fmt::format("{}: {}", problems.begin()->first, problems.begin()->second);
  else if (now - began_ > trial_timeout)
    cause = sync_error_.empty() ? "the node did not become ready" : sync_error_;
  if (!cause.empty()) {
    if (!revert_settings(node.config, node.context.host, cause)) throw command_error("cannot revert the settings");
    node.restart("the new settings do not work");
    return false;
  }
  if (!problems.empty() || !node.serving)
    healthy_since_.reset();
  else if (!healthy_since_)
    healthy_since_ = now;
  return now - healthy_since_.value_or(now) >= trial_healthy_for;
}

/// Components read some of the files at each use, and the next start needs stored-settings.json.
void settings_follower::check_files(const running_node& node) {
  const auto now = node.context.steady_now();
  if (state_->copy.serial == 0) return;
  if (!state_->damage.empty()) node.problems.record(health::settings_restored, "", std::exchange(state_->damage, {}));
  if (now - checked_at_ < settings_file_check_interval) return;
  auto& disk = node.context.host.disk();
  const auto file = settings_file(node.config), content = encode(state_->copy);
  const bool is_damaged = disk.load(file).value_or("") != content;
  if (is_damaged) unwrap(disk.save_private(file, content));
  if (write_settings_files(node.config, disk, state_->current().values) || is_damaged)
    node.problems.record(health::settings_restored, "", "a file of the settings had changed and was written again");
  checked_at_ = now;
}

void settings_follower::report_missing(const running_node& node) const {
  const auto withheld = withheld_components(node.config);
  auto cause = state_->failure.cause;
  if (cause.empty()) cause = state_->damage.empty() ? sync_error_ : state_->damage;
  if (withheld.empty() || cause.empty()) return node.problems.set(health::settings_missing, "", "");
  node.problems.set(health::settings_missing, "",
                    fmt::format("{} cannot serve without the cluster's settings: {}", to_text(withheld), cause));
}

void settings_follower::report_differences(const running_node& node, stored_settings::value_map differences) {
  for (const auto& [name, error] : state_->flag_errors)
    if (differences.contains(name)) differences[name] = error;
  for (const auto& each : stored_settings::without(differences_, differences))
    node.problems.set(health::settings_differ, each.first, "");
  for (const auto& [name, cause] : differences)
    node.problems.set(health::settings_differ, name, cause);
  differences_ = std::move(differences);
}

/// Returns whether the cluster must get another request.
bool settings_follower::apply(running_node& node, const stored_settings::sync_response& response) {
  const auto current = state_->current();
  auto next = state_->copy;
  // The request has told the cluster the result of the trial.
  if (next.trial) next.applied = std::exchange(next.trial, std::nullopt).value();
  next.failure = {};
  next.known_problems.clear();
  save_settings(node.config, node.context.host, next);
  report_differences(node, response.differences);
  if (!response.has_turn) turn_since_.reset();
  const bool wanted_turn = std::exchange(wants_turn_, false);
  if (response.revision == 0 && next.serial == 0 && withheld_components(node.config).empty()) return false;
  if (response.components != node.config.components()) return true; // The placement is applied first.

  const stored_settings::host_values wanted{response.values, response.components};
  const auto used = stored_settings::without(wanted.values, state_->overrides);
  if (state_->failure.digest == stored_settings::digest_of(used)) return wanted_turn;
  const bool had_failed = !std::exchange(state_->failure, {}).digest.empty();
  auto changed = node.config;
  if (const auto applied = apply_settings(changed, used); !applied) {
    state_->failure = {stored_settings::digest_of(used), applied.error().message()};
    failed_at_ = node.context.steady_now();
    return true;
  }
  next = state_->copy;
  if (!needs_restart(settings_catalog(), current, wanted, state_->overrides, node.config.running())) {
    next.applied = wanted;
    save_settings(node.config, node.context.host, next);
    write_settings_files(node.config, node.context.host.disk(), wanted.values);
    state_->set_current(wanted);
    return wanted_turn || had_failed || used != stored_settings::without(current.values, state_->overrides);
  }
  wants_turn_ = true;
  if (!response.has_turn) return true;
  if (!turn_since_) turn_since_ = node.context.steady_now();
  if (node.context.steady_now() - turn_since_.value() < turn_confirmation_time(node)) return true;
  next.applied = current;
  next.trial = wanted;
  next.trial_starts = 0;
  for (const auto& each : ongoing_problems(node))
    next.known_problems[each.first] = "";
  save_settings(node.config, node.context.host, next);
  node.restart("the cluster's settings changed");
  return false;
}

task<settings_follower::optional_response> settings_follower::send(running_node& node) {
  auto request = settings_request(node.config);
  request.wants_turn = wants_turn_;
  optional_response response;
  try {
    response = co_await request_settings(node.context, node.config, request);
    sync_error_.clear();
  } catch (const command_error& error) {
    sync_error_ = error.what();
  }
  node.problems.set(health::settings_not_synced, "", sync_error_);
  co_return response;
}

task<> settings_follower::synchronize(running_node& node) {
  const auto trigger = settings_trigger(node);
  if (trigger == synced_ || node.context.steady_now() < retry_at_) co_return;
  synced_.clear();
  // The second request asks for a turn, or reports the result of the first.
  for (int requests = wants_turn_ ? 1 : 2; requests > 0; --requests) {
    const auto response = co_await send(node);
    if (!response) {
      // A control plane without stored settings has no others to offer.
      const stored_settings::sync_response unchanged{0, state_->current().values, node.config.components(), true};
      if (sync_error_.empty()) apply(node, unchanged);
      retry_at_ = node.context.steady_now() + backoff_;
      backoff_ = std::min(backoff_ + std::chrono::seconds(1), settings_backoff_max);
      co_return;
    }
    backoff_ = std::chrono::seconds(0);
    if (apply(node, *response)) continue;
    synced_ = trigger;
    co_return;
  }
  // All waiting hosts together send at most 20 requests per second.
  retry_at_ = node.context.steady_now() + std::chrono::milliseconds(50) * std::ssize(node.records);
}

task<> settings_follower::run(running_node& node) {
  const auto now = node.context.steady_now();
  if (!state_) {
    state_ = node.config.options.get<host_settings_ptr>();
    began_ = failed_at_ = checked_at_ = now;
    if (!state_) co_return;
  }
  check_files(node);
  if (state_->copy.trial && !passes_trial(node)) co_return;
  if (!state_->failure.digest.empty() && !synced_.empty() && now - failed_at_ > failed_settings_retry) {
    state_->failure = {};
    synced_.clear();
  }
  // A new store must turn on its encryption before it receives credentials.
  if (node.serving || !withheld_components(node.config).empty()) co_await synchronize(node);
  report_missing(node);
}

} // namespace

step_ptr settings_step() { return std::make_unique<settings_follower>(); }

} // namespace troupe::actors::cluster
