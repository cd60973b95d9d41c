#include "policies/cluster/settings/rollout.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::stored_settings {

namespace {

/// A worker must not configure other hosts.
bool may_seed(const member_host& host, const definition& setting) {
  return host.components.has_any(cluster::trusted_components) ||
         host.components.has_any(setting.needed_by - cluster::worker_components);
}

/// A revert undoes the whole change on all hosts, so a worker must not cause one that reaches the control plane.
bool may_revert(const rollout& current, const member_host& host) {
  const auto from = current.merged(current.state.stable), to = current.merged(current.state.target());
  for (const auto& [name, setting] : current.known().definitions) {
    const bool is_unchanged =
        from.contains(name) ? to.contains(name) && from.at(name) == to.at(name) : !to.contains(name);
    if (is_unchanged || may_seed(host, setting)) continue;
    if (!(setting.needed_by - cluster::worker_components).empty() || !host.components.has_any(setting.needed_by))
      return false;
  }
  return true;
}

std::size_t bytes_in(const settings_version& version) {
  std::size_t bytes = 0;
  for (const auto& each : version.requested)
    bytes += each.second.size();
  for (const auto& each : version.seeds)
    bytes += each.second.value.size();
  return bytes;
}

} // namespace

const member_host* rollout::find(std::uint64_t node) const {
  const auto found = std::ranges::find(hosts, node, &member_host::id);
  return found == hosts.end() ? nullptr : &*found;
}

value_map rollout::merged(const settings_version& version) const {
  auto out = version.requested;
  for (const auto& [name, seed] : version.seeds)
    out.emplace(name, seed.value);
  std::erase_if(out, [&](const auto& each) { return each.second == known_->of(each.first).default_value; });
  return out;
}

bool rollout::supports(std::string_view name) const {
  if (!is_extension(name)) return true;
  return std::ranges::all_of(hosts, [name](const member_host& host) {
    return !host.components.has(component::apiserver) || (host.report && host.report->knows(name));
  });
}

std::string rollout::lost_flags(std::uint64_t node, component_set removed) const {
  const auto* leaving = find(node);
  if (!leaving || !leaving->report) return {};
  std::vector<std::string> lost;
  for (const auto& setting : known_->host_bound) {
    const auto uses = [&](const member_host& host) {
      return host.components.has_all(setting.second) && host.report && host.report->host_bound.contains(setting.first);
    };
    if (removed.has_any(setting.second) && uses(*leaving) && std::ranges::count_if(hosts, uses) == 1)
      lost.push_back(fmt::format("--{}={} (needs {})", setting.first, leaving->report->host_bound.at(setting.first),
                                 cluster::to_text(setting.second)));
  }
  return text::join(lost, ", ");
}

bool rollout::takes_seed(const member_host& host, std::string_view name) const {
  if (is_extension(name)) return host.report && host.components.has_any(known_->of(name).needed_by);
  return host.report && (host.components - host.report->flags_only).has_any(known_->of(name).needed_by);
}

bool rollout::is_shared(std::string_view name, std::uint64_t owner) const {
  if (name == discovery_setting || name == time_zone_setting) return true;
  return std::ranges::any_of(hosts, [&](const auto& host) { return host.id != owner && takes_seed(host, name); });
}

value_map rollout::values_for(const member_host& host, const settings_version& version) const {
  auto out = merged(version);
  std::erase_if(out, [&](const auto& each) {
    const auto& name = each.first;
    if (is_extension(name) && !(host.report && host.report->knows(name))) return true;
    if (version.requested.contains(name)) return !host.components.has_any(known_->of(name).needed_by);
    // A seed that only its owner uses must end with the flag, so the owner keeps no copy of it.
    return !takes_seed(host, name) || (version.seeds.at(name).owner == host.id && !is_shared(name, host.id));
  });
  return out;
}

std::string rollout::expected_digest(const member_host& host, const settings_version& version) const {
  return digest_of(without(values_for(host, version), host.report ? host.report->overrides : value_map()));
}

bool rollout::is_current(const member_host& host) const {
  if (!host.report) return values_for(host, state.target()).empty();
  return host.report->running == expected_digest(host, state.target());
}

value_map rollout::differences(const member_host& host) const {
  value_map out;
  if (!host.report) return out;
  const auto& overrides = host.report->overrides;
  const auto values = merged(state.target());
  for (const auto& [name, setting] : known_->definitions) {
    if (!host.components.has_any(setting.needed_by) || !supports(name)) continue;
    const auto& value = values.contains(name) ? values.at(name) : setting.default_value;
    if (const auto flag = overrides.find(name); flag != overrides.end()) {
      if (flag->second != digest_of(value))
        out[name] = fmt::format("the flag --{} of {} differs from the cluster's setting", name, host.name);
    } else if (values.contains(name) && !state.target().requested.contains(name) && !takes_seed(host, name)) {
      out[name] = fmt::format("{} was upgraded without the flag --{}, so it uses the default", host.name, name);
    }
  }
  return out;
}

std::string rollout::blockers(const member_host& host) const {
  if (!host.components.has(component::store) || host.store_is_away) return {};
  std::vector<std::string> names;
  for (const auto& other : hosts)
    if (other.store_is_away) names.push_back(other.name);
  return text::join(names, ", ");
}

void rollout::begin() {
  ++state.revision;
  state.active = true;
  state.past_holders.clear();
}

error_or<> rollout::propose(settings_version next) {
  auto requested = known_->canonical(next.requested);
  if (!requested) return tl::unexpected(requested.error());
  next.requested = std::move(*requested);
  if (next == state.desired) return {};
  if (bytes_in(next) > value_bytes_max)
    return tl::unexpected(fmt::format("the settings exceed {} KiB", value_bytes_max >> 10));
  if (auto valid = known_->check_constraints(merged(next)); !valid) return valid;
  if (next.requested != state.desired.requested || merged(next) != merged(state.desired)) state.failure.clear();
  state.desired = std::move(next);
  if (state.failure.empty()) begin();
  return {};
}

void rollout::import_objects(value_map requested) {
  const auto accepted = propose({std::move(requested), state.desired.seeds});
  state.invalid = accepted ? "" : accepted.error().message();
}

error_or<settings_version> rollout::edited(value_map requested, const value_map& set, const value_map& unset) const {
  settings_version out{std::move(requested), state.desired.seeds};
  for (const auto& [name, value] : set) {
    if (!supports(name))
      return troupe::failure(fmt::format("{}: first upgrade all hosts that have an API server", name));
    out.requested[name] = value;
  }
  for (const auto& each : unset) {
    const auto& name = each.first;
    const bool was_requested = out.requested.erase(name) > 0;
    if (!was_requested && !known_->definitions.contains(name)) return tl::unexpected(known_->canonical({each}).error());
    const auto seed = out.seeds.find(name);
    const auto* owner = seed == out.seeds.end() ? nullptr : find(seed->second.owner);
    if (!owner)
      out.seeds.erase(name);
    else if (!was_requested)
      return tl::unexpected(
          fmt::format("{0} comes from a flag of {1}; first restart {1} without --{0}", name, owner->name));
  }
  return out;
}

void rollout::retry() {
  if (!std::exchange(state.failure, {}).empty()) begin();
}

void rollout::revert(std::string cause) {
  state.failure = std::move(cause);
  begin();
}

/// Returns why a flag was not stored, or an empty string.
std::string rollout::update_seeds(const member_host& host, const sync_request& request) {
  auto next = state.desired;
  std::string error;
  for (const auto& [name, setting] : known_->definitions) {
    if (!supports(name)) continue;
    const auto flag = request.flags.find(name);
    if (flag == request.flags.end() && request.report.overrides.contains(name)) continue; // Its file is unreadable.
    const auto seed = next.seeds.find(name);
    const bool exists = seed != next.seeds.end(), is_owner = exists && seed->second.owner == host.id;
    if (flag == request.flags.end() || !may_seed(host, setting)) {
      // A restart without a flag must not turn off a policy on other hosts, or one that comes from a backup.
      if (is_owner && (request.is_degraded || is_shared(name, host.id)))
        seed->second.owner = 0;
      else if (is_owner)
        next.seeds.erase(seed);
    } else if (exists && !is_owner && (name != time_zone_setting || seed->second.owner != 0)) {
      if (!find(seed->second.owner) && seed->second.value == flag->second) seed->second.owner = host.id;
    } else if (flag->second == setting.default_value) {
      next.seeds.erase(name);
    } else if (const auto valid = known_->canonical({*flag})) {
      next.seeds[name] = {flag->second, host.id};
    } else {
      error = valid.error().message();
    }
  }
  if (next == state.desired) return error;
  const auto accepted = propose(std::move(next));
  return accepted ? error : accepted.error().message();
}

error_or<> rollout::seed_time_zone(const member_host& host, const std::string& zone) {
  if (zone.empty() || !may_seed(host, known_->of(time_zone_setting))) return {};
  auto next = state.desired;
  next.seeds.emplace(time_zone_setting, seeded_value{zone, 0});
  return propose(std::move(next));
}

sync_response rollout::sync(std::uint64_t node, const sync_request& request) {
  const auto found = std::ranges::find(hosts, node, &member_host::id);
  invariant(found != hosts.end(), "only a member requests its settings");
  auto& host = *found;
  const auto zone_seeded = host.report ? error_or<>() : seed_time_zone(host, request.time_zone);
  host.report = request.report;
  if (request.is_starting) {
    // Its flags are unproven, so they seed nothing. It gets unproven values only in its turn.
    const auto& version = is_current(host) ? state.target() : state.stable;
    host.report.value().running = expected_digest(host, version);
    return {state.revision, values_for(host, version), host.components};
  }
  const auto& failure = request.report.failure;
  if (failure.digest == expected_digest(host, state.target()) &&
      failure.digest != expected_digest(host, state.stable) && may_revert(*this, host))
    revert(fmt::format("{}: {}", host.name, failure.cause));
  const auto seed_error = update_seeds(host, request);
  const bool may_restart = request.wants_turn && (request.is_degraded || blockers(host).empty());
  if (state.holder == node && !may_restart) state.holder = 0;
  const bool has_turn = may_restart && (state.holder == 0 || state.holder == node);
  const bool is_trusted = host.components.has_any(cluster::trusted_components);
  // A worker may restart again, but other hosts wait for it only once. Otherwise it could keep the turn forever.
  if (has_turn && state.holder == 0 && (is_trusted || !state.past_holders.contains(node))) {
    if (!is_trusted) state.past_holders.insert(node);
    state.holder = node;
    ++state.turns;
  }
  advance({});
  sync_response out{state.revision, values_for(host, state.target()), host.components, has_turn, differences(host)};
  if (!zone_seeded) out.differences[time_zone_setting] = zone_seeded.error().message();
  if (!seed_error.empty()) out.differences["flags"] = "the cluster did not store this host's flags: " + seed_error;
  return out;
}

void rollout::advance(std::chrono::nanoseconds idle) {
  if (const auto* holder = find(state.holder)) {
    if (idle < turn_timeout) return;
    state.holder = 0;
    if (expected_digest(*holder, state.target()) != expected_digest(*holder, state.stable) &&
        may_revert(*this, *holder))
      revert(fmt::format("{} did not return within {} s of its restart", holder->name, turn_timeout.count()));
    return;
  }
  state.holder = 0;
  const auto is_awaited = [&](const member_host& host) {
    return host.report && !is_current(host) && (idle < idle_timeout || !blockers(host).empty());
  };
  if (!state.active || std::ranges::any_of(hosts, is_awaited)) return;
  state.active = false;
  if (state.failure.empty()) state.stable = state.desired;
}

namespace {

std::string phase_of(const rollout_state& state) {
  if (state.active) return state.failure.empty() ? "RollingOut" : "Reverting";
  if (!state.invalid.empty()) return "Invalid";
  return state.failure.empty() ? "Complete" : "Reverted";
}

std::string message_of(const rollout_state& state) { return state.invalid.empty() ? state.failure : state.invalid; }

struct host_status {
  std::string state, message{};
};

host_status status_of(const rollout& current, const member_host& host) {
  if (!host.report) return {"Unsupported", "its release does not support stored settings"};
  if (current.state.holder == host.id) return {"Restarting"};
  if (current.is_current(host)) return {"Current"};
  if (!host.report->failure.digest.empty()) return {"Failed", host.report->failure.cause};
  if (const auto away = current.blockers(host); !away.empty() && current.state.holder == 0)
    return {"Blocked", "it does not restart while these store members are unreachable, impaired or lagging: " + away};
  if (current.state.active) return {"Waiting"};
  return {"Pending", "it applies the settings when it reconnects"};
}

std::string value_in(const rollout& current, const value_map& values, const std::string& name) {
  return values.contains(name) ? values.at(name) : current.known().of(name).default_value;
}

std::string redacted(const definition& setting, const std::string& value) {
  return setting.is_credential && !value.empty() ? "<redacted>" : value;
}

std::string source_of(const rollout& current, const std::string& name) {
  const auto& target = current.state.target();
  if (target.requested.contains(name)) return current.known().of(name).is_credential ? "Secret" : "ConfigMap";
  if (!target.seeds.contains(name)) return "default";
  const auto* owner = current.find(target.seeds.at(name).owner);
  if (!owner && name == time_zone_setting) return "first host or removed flag";
  return owner ? "flag of " + owner->name : "removed flag";
}

std::vector<std::string> names_in(const value_map& values) {
  std::vector<std::string> out;
  out.reserve(values.size());
  for (const auto& each : values)
    out.push_back(each.first);
  return out;
}

api::json::array names_as_json(const value_map& values) {
  const auto names = names_in(values);
  return api::json::array(names.begin(), names.end());
}

} // namespace

api::json::object describe(const rollout& current) {
  const auto values = current.merged(current.state.target());
  api::json::array settings, hosts;
  for (const auto& [name, setting] : current.known().definitions)
    settings.push_back(api::json::object{{"name", name},
                                         {"value", redacted(setting, value_in(current, values, name))},
                                         {"source", source_of(current, name)},
                                         {"components", cluster::to_text(setting.needed_by)},
                                         {"file", setting.is_file},
                                         {"credential", setting.is_credential}});
  for (const auto& host : current.hosts) {
    const auto status = status_of(current, host);
    hosts.push_back(api::json::object{{"name", host.name},
                                      {"state", status.state},
                                      {"message", status.message},
                                      {"overrides", names_as_json(host.report.value_or(host_report()).overrides)},
                                      {"differs", names_as_json(current.differences(host))}});
  }
  return {{"revision", current.state.revision},
          {"phase", phase_of(current.state)},
          {"message", message_of(current.state)},
          {"settings", std::move(settings)},
          {"hosts", std::move(hosts)}};
}

value_map status_data(const rollout& current) {
  constexpr std::size_t hosts_bytes_max = std::size_t{256} << 10;
  std::string settings, hosts;
  for (const auto& [name, value] : current.merged(current.state.target())) {
    const auto& setting = current.known().of(name);
    settings += fmt::format("{}: {} ({})\n", name,
                            setting.is_file || setting.needed_by.empty() ? "<file>" : redacted(setting, value),
                            source_of(current, name));
  }
  for (const auto& host : current.hosts) {
    if (hosts.size() > hosts_bytes_max) {
      hosts += "'troupe config get' lists the other hosts.\n";
      break;
    }
    hosts += fmt::format("{}: {}", host.name, status_of(current, host).state);
    if (host.report && !host.report->overrides.empty())
      hosts += fmt::format("; overrides {}", text::join(names_in(host.report->overrides), ","));
    if (const auto differing = current.differences(host); !differing.empty())
      hosts += fmt::format("; differs in {}", text::join(names_in(differing), ","));
    hosts += '\n';
  }
  return {{"revision", std::to_string(current.state.revision)},
          {"phase", phase_of(current.state)},
          {"message", message_of(current.state)},
          {"settings", settings},
          {"hosts", hosts}};
}

api::json::array describe_changes(const rollout& before, const rollout& after) {
  const auto old_values = before.merged(before.state.target()), new_values = after.merged(after.state.target());
  api::json::array out;
  for (const auto& [name, setting] : after.known().definitions) {
    const auto from = value_in(before, old_values, name), to = value_in(after, new_values, name);
    if (from != to)
      out.push_back(
          api::json::object{{"name", name}, {"from", redacted(setting, from)}, {"to", redacted(setting, to)}});
  }
  return out;
}

std::string stalled_hosts(const rollout& current) {
  constexpr std::size_t named_max = 5;
  std::vector<std::string> lines;
  for (const auto& host : current.hosts)
    if (const auto status = status_of(current, host); !status.message.empty() && !current.is_current(host))
      lines.push_back(fmt::format("{} lacks the cluster's settings: {}", host.name, status.message));
  if (const auto count = lines.size(); count > named_max) {
    lines.resize(named_max);
    lines.push_back(fmt::format("so do {} more hosts", count - named_max));
  }
  return text::join(lines, "; ");
}

} // namespace troupe::policies::stored_settings
