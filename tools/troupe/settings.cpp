#include "tools/troupe/settings.hpp"
#include "actors/diagnostics/component.hpp"
#include "actors/framework/settings/lists.hpp"
#include "actors/framework/settings/table.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/words.hpp"
#include "policies/cluster/k3s/settings.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/command_line.hpp"
#include "tools/options/text_file.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/flag_group.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <fmt/format.h>
#include <map>
#include <unistd.h>

namespace troupe::tools {

namespace {

using actors::settings::help_group;

const std::map<help_group, std::string_view>& group_headings() {
  static const std::map<help_group, std::string_view> headings{
      {help_group::general, "Options"},
      {help_group::join, "Joining a cluster (first start only)"},
      {help_group::components, "Components"},
      {help_group::network, "Cluster network (fixed when the cluster is created)"},
      {help_group::node, "Node (saved for later starts; pass \"\" to clear a list)"},
      {help_group::ports, "Ports and connections"},
      {help_group::pods, "Pods"},
      {help_group::images, "Images"},
      {help_group::node_failures, "Node failures"},
      {help_group::cloud, "Load balancers and clouds"},
      {help_group::testing, "Testing"},
      {help_group::backups, "Scheduled backups (on hosts with an API server)"},
      {help_group::audit, "Audit log"},
      {help_group::traces, "OpenTelemetry"},
      {help_group::admission, "Admission"},
      {help_group::oidc, "OpenID Connect"},
      {help_group::webhooks, "Authentication and authorization webhooks"},
  };
  return headings;
}

/// CLI11 takes an empty string as success.
CLI::Validator cli_validator(actors::settings::normalizer function) {
  const auto message_of = [function = std::move(function)](std::string& value) {
    const auto valid = function(value);
    return valid ? std::string() : valid.error().message();
  };
  return {message_of, ""};
}

/// Creates the option for each type of field.
struct option_builder {
  template <class T> CLI::Option* operator()(T* to) const { return checked(group.add(flag, value_name, *to, help)); }
  CLI::Option* operator()(bool* to) const { return group.add_switch(flag, *to, help); }
  CLI::Option* operator()(std::vector<std::string>* to) const {
    return checked(group.add(flag, value_name, *to, help))->delimiter(',');
  }
  CLI::Option* operator()(actors::settings::joined_list* to) const {
    const auto set = [to](const std::string& list) -> error_or<> {
      *to = list;
      return {};
    };
    return (*this)(actors::settings::parsed_field{.set = set, .get = nullptr, .repeats = true});
  }
  CLI::Option* operator()(const actors::settings::parsed_field& to) const {
    const auto set = [name = flag, validate = validation, assign = to.set](const std::string& value) {
      auto valid = validate ? validate(value) : error_or<>();
      if (valid) valid = assign(value);
      if (!valid) throw CLI::ValidationError(name, valid.error().message());
    };
    if (to.unit_rule)
      return describe_units(*group.add_function<std::string>(flag, value_name, set, help), *to.unit_rule);
    if (!to.repeats) return group.add_function<std::string>(flag, value_name, set, help);
    const auto set_all = [set](const std::vector<std::string>& items) { set(text::join(items, ",")); };
    return group.add_function<std::vector<std::string>>(flag, value_name, set_all, help);
  }
  CLI::Option* checked(CLI::Option* option) const {
    return validation ? option->check(cli_validator(validation)) : option;
  }

  flag_group group;
  std::string flag, value_name, help;
  actors::settings::validator validation;
};

CLI::Validator range_validator(double min, double max, bool is_integer) {
  if (std::isinf(max)) return CLI::NonNegativeNumber;
  return is_integer ? CLI::Range(std::llround(min), std::llround(max)) : CLI::Range(min, max);
}

/// Release 0.2 read these durations and sizes as integers.
constexpr std::array<std::string_view, 5> former_integers{"audit-log-maxage", "audit-log-maxsize", "discover-seconds",
                                                          "hollow-delay-ms", "link-silence-ms"};

void declare_flag(CLI::App& app, const actors::settings::setting& row) {
  const option_builder builder{flag_group(app, std::string(group_headings().at(row.group))),
                               fmt::format("--{}", row.name), std::string(row.value_name), std::string(row.help),
                               row.validation};
  auto* option = std::visit(builder, row.target);
  if (!std::holds_alternative<bool*>(row.target)) option->default_str(row.default_text);
  if (row.normalization) option->transform(cli_validator(row.normalization));
  if (std::ranges::count(former_integers, row.name) > 0) accept_integer_syntax(*option);
  if (row.name == "hollow-delay-ms") // Release 0.2 checked no range for it, so an empty value meant 0.
    option->transform([](const std::string& input) { return input.empty() ? "0" : input; });
  if (row.limits)
    option->check(range_validator(row.limits->first, row.limits->second, !std::holds_alternative<double*>(row.target)));
  // CLI11 wraps a negative number around, and NaN passes its range checks.
  if (std::holds_alternative<std::uint64_t*>(row.target) || std::holds_alternative<double*>(row.target))
    option->check([](const std::string& input) {
      return std::strtod(input.c_str(), nullptr) >= 0 ? std::string() : input + " is not a number of at least 0";
    });
  if (row.ignores_case)
    option->transform(CLI::IsMember(row.choices, CLI::ignore_case));
  else if (!row.choices.empty())
    option->check(CLI::IsMember(row.choices));
  if (row.file_must_exist) option->check(CLI::ExistingFile);
  if (!row.excluded.empty()) option->excludes(app.get_option(fmt::format("--{}", row.excluded)));
  if (row.given != nullptr) option->each([given = row.given](const std::string&) { *given = true; });
}

actors::settings::parsed_field components_field(std::optional<policies::cluster::component_set>& to,
                                                policies::cluster::component_set allowed) {
  const auto set = [&to, allowed](const std::string& list) {
    const auto parsed = policies::cluster::parse_components(list, allowed);
    if (parsed) to = *parsed;
    return actors::settings::without_value(parsed);
  };
  return {.set = set, .get = [&to] { return to ? policies::cluster::to_text(*to) : ""; }, .repeats = true};
}

void declare_start_flags(CLI::App& app, start_settings& s, bool can_join) {
  s.cluster.data_dir = default_data_dir();
  const auto table = settings_table(s);
  app.add_flag("--detach", s.detach, "Run in the background and return when the node is ready");
  declare_flags(app, table, help_group::general);
  declare_log_level(app, s.log_level)->envname("TROUPE_LOG_LEVEL");
  app.add_option("--ready-fd", s.ready_fd)->configurable(false)->group("");
  for (const auto& [group, heading] : group_headings())
    if (group != help_group::general && (can_join || group != help_group::join)) declare_flags(app, table, group);
}

constexpr std::string_view precedence_help =
    "A flag overrides its TROUPE_* environment variable, which overrides the --config file.\n"
    "All three seed and override the cluster's settings; see 'troupe config get --all'.";

} // namespace

actors::settings::table settings_table(start_settings& s) {
  namespace settings = actors::settings;
  settings::table table(s.cluster);
  table.section(settings::help_group::general, settings::scope::host);
  table.add("data-dir", "DIR", &s.cluster.data_dir, "Directory for the node's state, images and volumes");
  table.add("config", "FILE", &s.config_file, "YAML file that maps flag names to values");
  table.add("kubeconfig", "FILE", &s.kubeconfig,
            "Kubeconfig to merge the admin context into, in addition to <data-dir>/kubeconfig");
  actors::cluster::declare_settings(table);
  actors::diagnostics::declare_settings(table);

  table.section(settings::help_group::join, settings::scope::host);
  table.add("join", "TOKEN", &s.join, "Join token from 'troupe token create', or - to read it from standard input")
      .persist(settings::persistence::fixed);
  table.add("join-file", "FILE", &s.join_file, "File that contains the join token; it must not be world-readable")
      .excludes("join")
      .persist(settings::persistence::fixed);
  table.add("roles", "ROLES", &s.roles, "Roles of the node: worker, control-plane, or control-plane,worker")
      .persist(settings::persistence::fixed);
  table.add("discover", "", &s.discover, "Find the cluster on the LAN with the discovery secret and join as a worker")
      .persist(settings::persistence::fixed);
  auto search_limit = settings::unit_count_field(s.discover_s, units::whole_seconds(units::second, units::day));
  search_limit.get = [&s] { return s.discover_s == 0 ? std::string() : std::to_string(s.discover_s); };
  table
      .add("discover-seconds", "DURATION", search_limit,
           "Fail if the cluster does not respond within this time; also applies to a token")
      .persist(settings::persistence::fixed);
  table.section(settings::help_group::components, settings::scope::host);
  table
      .add("components", "LIST", components_field(s.components, policies::cluster::placeable_components),
           "Components or roles to run, instead of --roles: store, apiserver, scheduler, controller-manager, "
           "cloud-controller, metrics, dns, kubelet, proxy, ingress. After the first start, use 'troupe component'")
      .persist(settings::persistence::fixed);
  table
      .add("disable", "LIST", components_field(s.disabled, policies::cluster::replaceable_components),
           "Components to leave to a replacement: scheduler, metrics, dns, proxy, ingress, network, load-balancer, "
           "local-storage. On a control-plane node it applies to the cluster. Saved for later starts; \"\" clears it")
      .persist(settings::persistence::saved);
  return table;
}

void declare_flags(CLI::App& app, const actors::settings::table& table, help_group group) {
  for (const auto& row : table.rows())
    if (row.group == group) declare_flag(app, row);
}

void declare_up(CLI::App& app, start_settings& s) {
  declare_start_flags(app, s, false);
  app.footer(fmt::format(R"({}

Examples:
  # Start a cluster in the background and add it to your kubeconfig
  troupe up --detach --kubeconfig ~/.kube/config
  # Choose the networks, and reach the API through a DNS name
  troupe up --cluster-cidr 10.42.0.0/16 --service-cidr 10.43.0.0/16 --tls-san k8s.example.com
  # Give pods and Services both IPv4 and IPv6 addresses
  troupe up --cluster-cidr 10.42.0.0/16,fd00:42::/56 --service-cidr 10.43.0.0/16,fd00:43::/112
  # Start a second cluster on the same machine
  troupe up --detach --data-dir /var/lib/troupe-test --api-port 0
  # Leave Services and DNS to kube-proxy and CoreDNS
  troupe up --disable proxy,dns
  # Run containers with containerd
  troupe up --runtime unix:///run/containerd/containerd.sock
  # Simulate 1,000 nodes, without root
  troupe up --runtime hollow --hollow-nodes 1000)",
                         precedence_help));
}

void declare_node(CLI::App& app, start_settings& s) {
  declare_start_flags(app, s, true);
  app.footer(fmt::format(R"({}

Examples:
  # Join as a worker
  ssh host1 sudo troupe token create | troupe node --detach --join -
  # Join as a control-plane node that also runs pods
  troupe node --detach --join-file /run/secrets/join --roles control-plane,worker
  # Join as a host that runs only the scheduler
  troupe node --detach --join-file /run/secrets/join --components scheduler
  # Find the cluster on the LAN
  troupe node --discover --discovery-secret-file /etc/troupe/discovery.secret
  # Restart a node that has already joined
  troupe node --detach)",
                         precedence_help));
}

void declare_service(CLI::App& app, start_settings& s) {
  declare_start_flags(app, s, true);
  app.remove_option(app.get_option("--detach"));
  app.add_option("--unit", s.unit, "Name of the service, so that 'troupe down' can stop it")
      ->type_name("NAME")
      ->configurable(false);
  app.footer("The service runs this command. It acts as 'troupe node' if this machine has joined a cluster or has a\n"
             "join setting, and as 'troupe up' otherwise. Set TROUPE_* variables in /etc/default/troupe.\n\nExamples:\n"
             "  systemctl enable --now troupe    # With systemd\n  rc-service troupe start          # With OpenRC\n"
             "  troupe service --data-dir /srv/troupe");
}

namespace {

std::vector<std::string> setting_names(const CLI::App& app) {
  std::vector<std::string> out;
  for (auto* each : app.get_options())
    if (each->get_configurable() && !each->get_lnames().empty() && each->get_name() != "--config" &&
        each->get_name() != "--help")
      out.push_back(each->get_lnames().front());
  return out;
}

std::optional<char> separator_of(std::string_view name) {
  start_settings unused;
  const auto table = settings_table(unused);
  const auto row = std::ranges::find(table.rows(), name, &actors::settings::setting::name);
  return row == table.rows().end() ? std::nullopt : actors::settings::list_separator(*row);
}

/// Returns the arguments of the flag that has the same effect. An empty list clears the setting.
std::optional<std::vector<std::string>> setting_values(const api::json::value& value, const CLI::Option& option,
                                                       std::optional<char> separator) {
  if (value.is_string()) return std::vector{std::string(value.get_string())};
  if (!value.is_array() || !separator) return std::nullopt;
  std::vector<std::string> out;
  for (const auto& item : value.get_array()) {
    if (!item.is_string()) return std::nullopt;
    out.emplace_back(item.get_string());
  }
  if (out.empty() || option.get_expected_max() <= 1) return std::vector{text::join(out, std::string(1, *separator))};
  return out;
}

void apply_setting(CLI::App& app, const std::string& name, const api::json::value& value,
                   policies::documents::fault& error) {
  const auto known = setting_names(app);
  if (std::ranges::find(known, name) == known.end()) {
    error.what = fmt::format("there is no setting {}", name);
    error.advice = policies::k3s::equivalent_of(name, value, known);
    if (error.advice.empty())
      error.advice = policies::documents::advice_for(name, known);
    else
      error.what = fmt::format("{} is a setting of k3s", name);
    return;
  }
  auto& option = *app.get_option("--" + name);
  const auto separator = value.is_string() ? std::nullopt : separator_of(name);
  const auto values = setting_values(value, option, separator);
  if (value.is_null()) {
    error.what = fmt::format("{} has no value", name);
    error.advice = "add a value or remove the line";
  } else if (!values) {
    error.what = fmt::format("{} takes {}", name, separator ? "a list of strings" : "a single value");
    if (value.is_array() && name != "data-dir" && !separator)
      error.advice = policies::k3s::equivalent_of(name, value, known);
  } else if (!is_overridden(option)) {
    try {
      set_option(option, *values);
    } catch (const CLI::ParseError& e) {
      error.what = e.what();
      if (name == "kube-apiserver-arg") error.advice = policies::k3s::equivalent_of(name, value, known);
    }
  }
}

} // namespace

error_or<policies::documents::document> load_settings_file(const std::string& file) {
  const auto bytes = read_bytes(file);
  if (!bytes) return tl::make_unexpected(bytes.error());
  auto loaded = policies::documents::document::read(*bytes, {.as_written = true});
  if (!loaded) return tl::make_unexpected(loaded.error().text(file));
  if (!loaded->value().is_null() && !loaded->value().is_object())
    return tl::make_unexpected(
        loaded->wrong("", "expected a YAML mapping", "write lines such as \"api-port: 6443\"").text(file));
  return std::move(*loaded);
}

std::vector<std::string> node_setting_names() {
  start_settings unused;
  CLI::App app;
  declare_service(app, unused);
  return setting_names(app);
}

error_or<> check_node_setting(const std::string& name, const std::string& value) {
  start_settings unused;
  CLI::App app;
  declare_service(app, unused);
  policies::documents::fault error;
  apply_setting(app, name, api::json::string(value), error);
  if (!error.what.empty()) return failure(error.what);
  return {};
}

std::string default_data_dir() {
  if (geteuid() == 0) return "/var/lib/troupe";
  auto* home = std::getenv("HOME");
  return std::string(home ? home : "/tmp") + "/.local/share/troupe";
}

error_or<std::string> data_dir_in_file(const std::string& file) {
  if (file.empty()) return default_data_dir();
  const auto loaded = load_settings_file(file);
  if (!loaded) return tl::make_unexpected(loaded.error());
  const auto* value = loaded->value().is_object() ? loaded->value().get_object().if_contains("data-dir") : nullptr;
  if (value == nullptr) return default_data_dir();
  if (!value->is_string()) return tl::make_unexpected(loaded->wrong("data-dir", "data-dir takes one path").text(file));
  return std::string(value->get_string());
}

std::string local_data_dir() {
  if (const char* named = std::getenv("TROUPE_DATA_DIR"); named != nullptr && *named != '\0') return named;
  const char* file = std::getenv("TROUPE_CONFIG");
  auto found = data_dir_in_file(file != nullptr ? file : "");
  // The default directory may belong to another cluster.
  if (!found) throw command_error("cannot get the data directory from TROUPE_CONFIG: " + found.error().message());
  return std::move(*found);
}

void read_settings_file(CLI::App& app, const start_settings& s) {
  if (s.config_file.empty()) return;
  const auto loaded = load_settings_file(s.config_file);
  if (!loaded) throw CLI::ConfigError(loaded.error().message());
  if (loaded->value().is_null()) return;
  for (const auto& each : loaded->value().get_object()) {
    const std::string name = each.key();
    auto error = loaded->wrong(name, "");
    apply_setting(app, name, each.value(), error);
    if (!error.what.empty()) throw CLI::ConfigError(error.text(s.config_file));
  }
}

} // namespace troupe::tools
