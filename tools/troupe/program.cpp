#include "actors/dns/standby.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/process/container_init.hpp"
#include "actors/process/data_directory.hpp"
#include "actors/process/machine.hpp"
#include "actors/process/version.hpp"
#include "policies/framework/command_error.hpp"
#include "tools/bench/bench.hpp"
#include "tools/chaos/command.hpp"
#include "tools/options/command_line.hpp"
#include "tools/options/commands.hpp"
#include "tools/options/completion.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/confidential.hpp"
#include "tools/troupe/discovery.hpp"
#include "tools/troupe/live_names.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <memory>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <sys/prctl.h>

namespace troupe::tools {

using actors::cluster::keep_files_private, actors::cluster::program_version, actors::cluster::raise_open_file_limit,
    actors::cluster::version_document, actors::cluster::version_text;

namespace {

std::string manual_text(const CLI::App& app, bool markdown) {
  auto commands = described_commands(app);
  // The page shows root's default, no matter which user generates it.
  for (auto& c : commands)
    for (auto& o : c.options)
      if (o.standard == default_data_dir()) o.standard = "/var/lib/troupe";
  return markdown ? markdown_reference(commands) : manual_page(commands, program_version());
}

command_runner declare_references(CLI::App& app) {
  auto shell = std::make_shared<std::string>();
  auto* completing = app.add_subcommand("completion", "Print a shell completion script");
  completing->add_option("SHELL", *shell, "Shell to print the script for")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  completing->footer("It completes commands, flags, nodes, actors, namespaces, objects and local clusters.\n\n"
                     "Examples:\n  source <(troupe completion bash)\n"
                     "  troupe completion fish > ~/.config/fish/completions/troupe.fish");
  auto* printing = app.add_subcommand("manual", "Print the manual page for all commands");
  auto* markdown = printing->add_flag("--markdown")->description("Print Markdown instead of a man page");
  printing->footer("Examples:\n  troupe manual | man -l -\n  troupe manual --markdown >commands.md");
  return [&app, shell, completing, printing, markdown]() -> std::optional<int> {
    if (*printing)
      fmt::print("{}", manual_text(app, markdown->count() > 0));
    else if (!*completing)
      return std::nullopt;
    else
      fmt::print("{}", completion_script(*shell, "troupe"));
    return 0;
  };
}

/// A command that starts a node.
struct start_command {
  start_command(CLI::App& app, const char* name, const char* what, void (*declare)(CLI::App&, start_settings&))
      : command(app.add_subcommand(name, what)) {
    declare(*command, settings);
  }
  [[nodiscard]] bool chosen() const { return *command && command->get_subcommands().empty(); }
  void read_file() {
    if (chosen()) read_settings_file(*command, settings);
    if (settings.ready_fd >= 0) settings.detach = false; // The background process reads the same file.
  }

  start_settings settings;
  CLI::App* command;
};

void start_as_first_process(const start_settings& settings) {
  if (settings.detach) throw command_error("--detach would stop the container, because troupe is its first process");
  actors::cluster::continue_under_init([] {
    forget_variable("TROUPE_JOIN");
    forget_discovery_secret();
  });
}

struct command_group {
  std::string_view name;
  command_runner (*declare)(CLI::App&);
};

command_runner declare_benchmarks(CLI::App& app) { return bench::declare(app, declare_cluster_flag); }
command_runner declare_image_commands(CLI::App& app) { return image::declare(app, default_data_dir()); }

/// The manual lists the commands in this order.
constexpr command_group command_groups[] = {
    {"join", declare_join},
    {"restart", declare_restart},
    {"token", declare_token},
    {"kubeconfig", declare_user_kubeconfig},
    {"component", declare_component},
    {"config", declare_config},
    {"image", declare_image_commands},
    {"volume", volume::declare},
    {"backup", backup::declare},
    {"bench", declare_benchmarks},
    {"chaos", chaos::declare},
    {"inspect", inspect::declare},
    {"logs", inspect::declare_logs},
    {"dashboard", declare_dashboard},
    {"rotate", declare_rotate},
    {"upgrade", upgrade::declare},
    {"doctor", doctor::declare},
    {"cluster", local_cluster::declare},
    {"envtest", envtest::declare},
};

/// Declaring all commands takes a third of the startup time, and a node would keep them in memory. If `first_word`
/// selects a command, the others are skipped. The help, the manual and suggestions for a typo get all of them.
std::vector<command_runner> declare_subcommands(CLI::App& app, CLI::App& node, std::string_view first_word) {
  std::vector<command_runner> runners{declare_node_members(node), declare_down(app, node)};
  for (const auto& group : command_groups)
    if (group.name == first_word) runners.push_back(group.declare(app));
  for (const auto* declared : app.get_subcommands({}))
    if (declared->get_name() == first_word) return runners;

  for (const auto& group : command_groups)
    runners.push_back(group.declare(app));
  // These two parse their own arguments. They are declared for the help and the manual.
  app.add_subcommand("kubectl", "Manage cluster objects with the built-in kubectl")
      ->footer("Examples:\n  troupe kubectl get pods\n  troupe kubectl --help");
  app.add_subcommand("import", "Import manifests, or the objects of another cluster")
      ->footer("Examples:\n  troupe import -f manifests/ --check\n  troupe import --help");
  runners.push_back(declare_references(app));
  runners.push_back(store::declare(app));
  for (const auto declare : {declare_store_members, declare_store_check, declare_store_shards, declare_store_encryption,
                             backup::declare_snapshot, backup::declare_recover})
    runners.push_back(declare(*app.get_subcommand("store")));
  return runners;
}

constexpr help_section help_sections[] = {
    {"Start and stop", "up join status restart down cluster"},
    {"Run applications", "kubectl image volume import dashboard"},
    {"Manage the cluster", "node token kubeconfig component config backup upgrade"},
    {"Find problems", "doctor inspect logs chaos"},
};

/// Prints the help or the error that ended the parse, and returns the exit status.
int report_parse_result(const CLI::App& app, const CLI::ParseError& result) {
  auto unknown = unknown_command(app);
  if (result.get_exit_code() == 0) {
    const int status = app.exit(result);
    if (!unknown.empty()) fmt::print(stderr, "\n{}\n", unknown);
    return status;
  }
  if (unknown.empty()) unknown = unknown_flag(app);
  if (!unknown.empty())
    fmt::print(stderr, "{}\n", unknown);
  else if (const auto* group = incomplete_command(app))
    fmt::print(stderr, "{}", command_help(*group, help_detail::overview, help_sections));
  else
    return app.exit(result);
  return result.get_exit_code();
}

/// Handles `troupe __candidates WORD...`. The last word is incomplete, so it does not select a command.
int complete_arguments(CLI::App& app, CLI::App& node, const std::vector<std::string>& arguments) {
  const auto runners = declare_subcommands(app, node, arguments.size() > 3 ? arguments[2] : "");
  print_candidates(described_commands(app), {arguments.begin() + 2, arguments.end()});
  return 0;
}

/// Handles the words that every command accepts, including those with their own parser.
void prepare_arguments(std::vector<std::string>& arguments) {
  if (arguments.size() < 2) return;
  if (arguments[1] == candidates_command) limit_completion_time();
  const bool has_own_parser = arguments[1] == "kubectl" || arguments[1] == "import";
  if (has_own_parser && arguments.back() == "--help-all" && std::ranges::count(arguments, std::string("--")) == 0)
    arguments.back() = "--help";
}

} // namespace

int run_troupe(int argc, char** argv) {
  std::vector<std::string> arguments(argv, argv + argc);
  hide_secrets(argc, argv);
  prepare_arguments(arguments);
  if (auto code = kubectl::run_if_called(arguments)) {
    std::fflush(nullptr);
    std::_Exit(*code); // The destructors of libraries that it has not used take as long as its requests.
  }
  if (argc > 1 && arguments[1] == actors::dns::standby_command)
    std::_Exit(actors::dns::run_standby(
        arguments, [](const std::string& address) { return actors::kubelet::resolv_conf_for_host(address); }));
  // spdlog's default is standard output, where a warning would corrupt the result of `-o json`.
  spdlog::set_default_logger(
      std::make_shared<spdlog::logger>("", std::make_shared<spdlog::sinks::stderr_color_sink_mt>()));
  spdlog::default_logger()->set_level(spdlog::level::warn); // Commands with a log level setting override this.
  keep_files_private();
  prctl(PR_SET_NAME, "troupe"); // Started through /proc/self/exe it would be "exe".
  CLI::App app{"Troupe: a Kubernetes-compatible cluster in one binary."};
  use_readable_help(app, help_sections);
  app.require_subcommand(1);
  const auto version_line = version_text();
  app.set_version_flag("--version", version_line, "Print the version and exit");
  app.footer("Examples:\n  troupe up --detach          Start a cluster on this machine\n"
             "  troupe kubectl get nodes    Use the built-in kubectl\n"
             "  troupe down                 Stop the cluster and keep its data\n"
             "  troupe help up              Show the help of a command");

  start_command up(app, "up", "Start a cluster on this machine", declare_up);
  start_command node(app, "node", "Manage nodes, or run a node that joins a cluster", declare_node);
  start_command service(app, "service", "Run this machine's node as a systemd or OpenRC service", declare_service);

  std::string format = "text";
  bool as_json = false;
  auto* version_command = app.add_subcommand("version", "Print the version");
  version_command->add_flag("--json", as_json, "Print the document that the API serves at /version");
  declare_output(*version_command, format);
  version_command->footer("Examples:\n  troupe version\n  troupe version -o yaml");

  const auto first_word = argc > 1 ? arguments[1] : std::string();
  if (first_word == candidates_command) return complete_arguments(app, *node.command, arguments);
  const auto runners = declare_subcommands(app, *node.command, first_word);
  try {
    parse_command_line(app, arguments);
    for (auto* each : {&up, &node, &service})
      each->read_file();
  } catch (const CLI::ParseError& e) {
    return report_parse_result(app, e);
  }
  if (up.chosen() || node.chosen() || service.chosen() || first_word == "store") raise_open_file_limit();
  try {
    for (const auto* each : {&up, &node, &service})
      if (each->chosen() && actors::cluster::is_first_process()) start_as_first_process(each->settings);
    if (up.chosen()) return run_up(std::move(up.settings), arguments);
    if (service.chosen()) return run_service(std::move(service.settings), arguments);
    for (const auto& runner : runners)
      if (const auto status = runner()) return *status;
    if (node.chosen()) return run_node(std::move(node.settings), arguments);
  } catch (const command_error& error) {
    return complain(error.what());
  }
  if (as_json || is_document(format))
    print_document(api::json::parse(version_document()), format);
  else
    fmt::print("{}\n", version_line);
  return 0;
}

} // namespace troupe::tools
