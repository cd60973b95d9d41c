#include "actors/cluster/settings/catalog.hpp"
#include "policies/apiserver/validation/difference.hpp"
#include "policies/cluster/settings/rollout.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/placement_client.hpp"
#include "tools/troupe/profile_preview.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools {

namespace {

std::string_view value_after(const api::json::object& status, const api::json::object& change, std::string_view name) {
  if (api::find(change, {"set", name})) return api::string_at(change, {"set", name});
  if (api::find(change, {"unset", name})) return {};
  for (const auto& setting : api::list_at(status, {"settings"}))
    if (api::string_at(setting, {"name"}) == name) return api::string_at(setting, {"value"});
  return {};
}

policies::hardening profile_after(const api::json::object& status, const api::json::object& change) {
  policies::hardening out{std::string(value_after(status, change, "profile"))};
  for (const auto name : text::split(value_after(status, change, "pod-security-exempt-namespaces"), ','))
    out.exempt_namespaces.emplace_back(text::trim(name));
  return out;
}

/// If the change turns on the hardened profile or changes its exemptions, prints the objects that would break to
/// standard error. Returns their number. `status` is the cluster's current settings.
std::size_t preview_profile(placement_client& cluster, const api::json::object& status,
                            const api::json::object& change) {
  const auto now = profile_after(status, {}), wanted = profile_after(status, change);
  if (!wanted.is_enabled() || (now.is_enabled() && now.exempt_namespaces == wanted.exempt_namespaces)) return 0;
  return print_broken_objects(cluster, now, wanted, value_after(status, {}, "ingress-deny-external-names") == "true");
}

constexpr const char* settings_path = "/troupe/v1/settings";

struct config_arguments : cluster_choice {
  std::vector<std::string> words;
  std::string name;
  std::chrono::seconds timeout = std::chrono::minutes(10);
  bool wait = true, all = false, force = false;
};

api::json::object settings_call(placement_client& cluster, const api::json::object& body = {}) {
  constexpr std::chrono::seconds retry_for{10};
  return cluster.request(settings_path, body.empty() ? "" : api::json::serialize(body), "stored settings", retry_for);
}

api::json::object parse_assignments(const std::vector<std::string>& words) {
  api::json::object out;
  for (const auto& word : words) {
    const auto equals = word.find('=');
    if (equals == std::string::npos)
      throw command_error(fmt::format("\"{}\" is not NAME=VALUE, such as backup-interval=12h", word));
    const auto name = word.substr(0, equals);
    if (out.contains(name)) throw command_error(name + " is given twice; separate the items of a list with commas");
    const auto value = actors::cluster::read_setting(name, word.substr(equals + 1));
    if (!value) throw command_error(fmt::format("{}: {}", name, value.error()));
    out[name] = *value;
  }
  return out;
}

std::string with_line_break(const std::string& value) { return value.ends_with('\n') ? value : value + "\n"; }

void print_one_setting(const config_arguments& arguments, const api::json::object& status) {
  for (const auto& setting : objects_at(status, "settings"))
    if (cell(setting, "name") == arguments.name)
      return arguments.json() ? print_document(setting, arguments.format)
                              : fmt::print("{}", with_line_break(cell(setting, "value")));
  throw command_error(arguments.name + " is not a cluster setting; 'troupe config get --all' lists them");
}

void print_settings(const config_arguments& arguments, const api::json::object& status) {
  if (!arguments.name.empty()) return print_one_setting(arguments, status);
  if (arguments.json()) return print_document(status, arguments.format);
  std::vector<api::json::object> shown;
  for (auto& setting : objects_at(status, "settings")) {
    const auto size = cell(setting, "value").size();
    if (size > 0 && api::bool_at(setting, {"file"}) && !api::bool_at(setting, {"credential"}))
      setting["value"] = fmt::format("<{} bytes>", size);
    if (arguments.all || cell(setting, "source") != "default") shown.push_back(std::move(setting));
  }
  if (shown.empty())
    fmt::print("All settings have their defaults. To list them, add --all.\n");
  else
    print_objects(shown, {{"NAME", "name"}, {"VALUE", "value"}, {"SOURCE", "source"}, {"COMPONENTS", "components"}});
  const auto message = cell(status, "message");
  fmt::print("\nRollout: {}{}\n", cell(status, "phase"), message.empty() ? "" : " (" + message + ")");
  print_objects(objects_at(status, "hosts"),
                {{"HOST", "name"}, {"STATE", "state"}, {"OVERRIDES", "overrides"}, {"MESSAGE", "message"}});
}

std::vector<api::json::object> differing_hosts(const api::json::object& status) {
  auto hosts = objects_at(status, "hosts");
  std::erase_if(hosts,
                [](const auto& host) { return cell(host, "state") == "Current" && cell(host, "differs").empty(); });
  return hosts;
}

int diff_settings(placement_client& cluster, const config_arguments& arguments) {
  const bool previews = !arguments.words.empty();
  if (previews) preview_profile(cluster, settings_call(cluster), {{"set", parse_assignments(arguments.words)}});
  const auto items =
      previews ? objects_at(settings_call(cluster, {{"set", parse_assignments(arguments.words)}, {"dryRun", true}}),
                            "changes")
               : differing_hosts(settings_call(cluster));
  if (arguments.json())
    print_document(api::json::object{{"items", api::json::array(items.begin(), items.end())}}, arguments.format);
  else if (items.empty())
    fmt::print("No differences.\n");
  else if (!previews)
    print_objects(items, {{"HOST", "name"}, {"STATE", "state"}, {"DIFFERS", "differs"}, {"MESSAGE", "message"}});
  else
    for (const auto& change : items)
      fmt::print("{}:\n{}", cell(change, "name"),
                 with_line_break(policies::validation::unified_diff(cell(change, "from"), cell(change, "to"))));
  return items.empty() ? 0 : 1;
}

/// During a rollout, the client can fail over to an older release, and a rotation can replace its credentials.
api::json::object poll_settings(placement_client& cluster, const config_arguments& arguments) {
  // A sole API server may be away for its whole turn.
  const auto deadline = std::chrono::steady_clock::now() + policies::stored_settings::turn_timeout;
  for (bool reconnects = false;; reconnects = true) {
    try {
      if (reconnects) cluster = placement_client(arguments);
      return settings_call(cluster);
    } catch (const command_error& error) {
      if (std::chrono::steady_clock::now() > deadline)
        throw command_error(fmt::format("the change was saved, but its progress is unknown: {}", error.what()));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
  }
}

api::json::object await_rollout(placement_client& cluster, api::json::object status,
                                const config_arguments& arguments) {
  const auto deadline = std::chrono::steady_clock::now() + arguments.timeout;
  std::map<std::string, std::string> reported;
  for (;; status = poll_settings(cluster, arguments)) {
    for (const auto& host : objects_at(status, "hosts")) {
      const auto name = cell(host, "name"), state = cell(host, "state"), message = cell(host, "message");
      if (std::exchange(reported.try_emplace(name, "Current").first->second, state) != state)
        fmt::print(stderr, "{}: {}{}{}\n", name, state, message.empty() ? "" : ": ", message);
    }
    if (const auto phase = cell(status, "phase"); phase != "RollingOut" && phase != "Reverting") return status;
    if (std::chrono::steady_clock::now() > deadline)
      throw command_error(fmt::format("the rollout did not end within {}; it continues, and 'troupe config get' shows "
                                      "its progress",
                                      text::format_duration(arguments.timeout)));
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
  }
}

void change_settings(placement_client& cluster, const config_arguments& arguments, const api::json::object& change) {
  (void)cluster.list();                       // This finds the other API servers.
  const auto before = settings_call(cluster); // This explains an older release.
  if (preview_profile(cluster, before, change) > 0 && !arguments.force)
    throw command_error("nothing was changed; fix these objects, give their namespaces a Pod Security label, list "
                        "them in pod-security-exempt-namespaces, or add --force");
  auto status = settings_call(cluster, change);
  if (arguments.wait) status = await_rollout(cluster, std::move(status), arguments);
  const auto phase = cell(status, "phase");
  // Otherwise the next change would roll out the failed value again.
  if (phase == "Reverted") settings_call(cluster, {{"undo", api::int_at(status, {"revision"})}});
  if (arguments.json()) print_document(status, arguments.format);
  if (phase == "Reverted") throw command_error("the change was reverted: " + cell(status, "message"));
  if (phase == "Invalid") throw command_error("the settings are invalid: " + cell(status, "message"));
  std::size_t behind = 0;
  for (const auto& host : differing_hosts(status)) {
    if (cell(host, "state") != "Current") ++behind;
    if (const auto names = cell(host, "differs"); !names.empty())
      fmt::print(stderr, "troupe: warning: the flags of {} override the cluster's {}\n", cell(host, "name"), names);
  }
  if (arguments.json()) return;
  fmt::print("{}\n", behind == 0 ? "Settings applied."
                                 : "Settings saved. 'troupe config diff' lists the hosts that have not applied them.");
}

} // namespace

command_runner declare_config(CLI::App& app) {
  auto arguments = std::make_shared<config_arguments>();
  auto* command = app.add_subcommand("config", "Show and change the settings that are stored in the cluster");
  command->require_subcommand(1);
  command->footer("Each setting has the name of a flag of 'troupe up'. That flag overrides it on one host.\n\n"
                  "Examples:\n  troupe config get\n  troupe config set backup-interval=12h");

  auto* get = command->add_subcommand("get", "Show the settings and their rollout");
  get->add_option("name", arguments->name, "Setting whose value to print; credentials are never shown");
  get->add_flag("--all", arguments->all, "Include the settings that have their default");
  get->footer("Examples:\n  troupe config get --all\n  troupe config get audit-policy-file");

  auto* set = command->add_subcommand("set", "Change settings on all hosts");
  set->add_option("setting", arguments->words, "NAME=VALUE; for an input file, the cluster stores its content")
      ->required();
  set->footer("The affected hosts restart one at a time, while containers keep running. If a host becomes\n"
              "unhealthy, the change is reverted.\n\nExamples:\n  troupe config set api-vip=192.168.1.10\n"
              "  troupe config set audit-policy-file=policy.yaml audit-log-path=/var/log/troupe/audit.log");

  auto* unset = command->add_subcommand("unset", "Remove settings from the cluster");
  unset->add_option("name", arguments->words, "Settings to remove")->required();
  unset->footer("Examples:\n  troupe config unset audit-policy-file audit-log-path");

  auto* diff = command->add_subcommand("diff", "List the hosts that differ from the settings, or preview a change");
  diff->add_option("setting", arguments->words, "NAME=VALUE to validate and compare with the stored value");
  diff->footer("The exit status is 1 if there are differences.\n\n"
               "Examples:\n  troupe config diff\n  troupe config diff audit-policy-file=policy.yaml");

  for (auto* each : {set, unset}) {
    each->add_flag("--wait,!--no-wait", arguments->wait, "Wait until the rollout has ended");
    each->add_flag("--force", arguments->force, "Apply the hardened profile even if it would break objects");
    add_unit_flag(*each, "--timeout", arguments->timeout, units::whole_seconds(units::second),
                  "How long to wait for the rollout");
  }
  for (auto* each : {get, set, unset, diff})
    declare_choice(*each, arguments);
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    api::json::object change;
    if (*set) change["set"] = parse_assignments(arguments->words);
    if (*unset)
      for (const auto& name : arguments->words)
        api::set_at(change, {"unset", name}, "");
    placement_client cluster(*arguments);
    if (*diff) return diff_settings(cluster, *arguments);
    if (*get)
      print_settings(*arguments, settings_call(cluster));
    else
      change_settings(cluster, *arguments, change);
    return 0;
  };
}

} // namespace troupe::tools
