#include "policies/cluster/settings/status.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::stored_settings {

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
    return {"Blocked", "it does not restart while these members of the store are unreachable: " + away};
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
