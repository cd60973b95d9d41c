#include "policies/api/release.hpp"
#include "tools/backup/recover.hpp"
#include "tools/backup/snapshot.hpp"
#include "tools/bench/bench.hpp"
#include "tools/chaos/command.hpp"
#include "tools/image/command.hpp"
#include "tools/inspect/command.hpp"
#include "tools/kubectl/program/program.hpp"
#include "tools/options/command_line.hpp"
#include "tools/options/help.hpp"
#include "tools/options/output.hpp"
#include "tools/options/unknown_command.hpp"
#include "tools/store/store.hpp"
#include "tools/troupe/access_providers.hpp"
#include "tools/troupe/audit_log.hpp"
#include "tools/troupe/confidential.hpp"
#include "tools/troupe/dashboard.hpp"
#include "tools/troupe/down.hpp"
#include "tools/troupe/machine.hpp"
#include "tools/troupe/members.hpp"
#include "tools/troupe/node.hpp"
#include "tools/troupe/permissions.hpp"
#include "tools/troupe/references.hpp"
#include "tools/troupe/service.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/up.hpp"
#include "tools/troupe/version.hpp"
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <fmt/format.h>
#include <functional>
#include <sys/prctl.h>

namespace {

using namespace troupe::tools;
using part = std::function<std::optional<int>()>;

/// A command that starts a node.
struct start_command {
  start_command(CLI::App& app, const char* name, const char* what, void (*declare)(CLI::App&, start_settings&))
      : command(app.add_subcommand(name, what)) {
    declare(*command, settings);
    declare_audit_log(*command, settings.cluster);
    declare_access_providers(*command, settings.cluster.access);
  }
  [[nodiscard]] bool chosen() const { return *command && command->get_subcommands().empty(); }
  void read_file() {
    if (chosen()) read_settings_file(*command, settings);
    if (settings.ready_fd >= 0) settings.detach = false; // The background process reads the same file.
  }

  start_settings settings;
  CLI::App* command;
};

/// What declares and runs itself. The first that was asked for answers; `store` comes after what adds commands to it.
std::vector<part> declare_parts(CLI::App& app, CLI::App& node_command) {
  std::vector<part> parts{declare_node_members(node_command), declare_down(app, node_command), declare_token(app)};
  parts.push_back(image::declare(app, local_data_dir()));
  parts.push_back(bench::declare(app));
  parts.push_back(chaos::declare(app));
  parts.push_back(inspect::declare(app));
  parts.push_back(declare_dashboard(app));
  // These two read their lines themselves; they are here for the help and the manual.
  app.add_subcommand("kubectl", "Manage cluster objects with the built-in kubectl")
      ->footer("Examples:\n  troupe kubectl get pods\n  troupe kubectl --help");
  app.add_subcommand("import", "Import manifests, or the objects of another cluster")
      ->footer("Examples:\n  troupe import -f manifests/ --check\n  troupe import --help");
  parts.push_back(declare_references(app));
  auto run_store = store::declare(app);
  parts.push_back(declare_store_members(*app.get_subcommand("store")));
  parts.push_back(declare_store_check(*app.get_subcommand("store")));
  parts.push_back(declare_store_shards(*app.get_subcommand("store")));
  parts.push_back(declare_store_encryption(*app.get_subcommand("store")));
  parts.push_back(backup::declare(*app.get_subcommand("store")));
  parts.push_back(backup::declare_recover(*app.get_subcommand("store")));
  parts.push_back(std::move(run_store));
  return parts;
}

} // namespace

int main(int argc, char** argv) {
  std::vector<std::string> arguments(argv, argv + argc);
  hide_secrets(argc, argv);
  if (auto code = kubectl::run_if_called(arguments)) {
    std::fflush(nullptr);
    std::_Exit(*code); // The destructors of libraries that it has not used take as long as its requests.
  }
  keep_files_private();
  prctl(PR_SET_NAME, "troupe"); // Started through /proc/self/exe it would be "exe".
  CLI::App app{"Troupe: a Kubernetes-compatible cluster in one binary."};
  use_readable_help(app);
  app.require_subcommand(1);
  const auto version_line = fmt::format("troupe {} (Kubernetes API " TROUPE_KUBERNETES_RELEASE ")", program_version());
  app.set_version_flag("--version", version_line, "Print the version and exit");
  app.footer("Examples:\n  troupe up --detach          Start a cluster on this machine\n"
             "  troupe kubectl get nodes    Use the built-in kubectl\n"
             "  troupe down                 Stop the cluster and keep its data\n"
             "  troupe help up              Show the help of a command");

  start_command up(app, "up", "Start a cluster on this machine", declare_up);
  start_command node(app, "node", "Join this machine to a cluster, or manage nodes", declare_node);
  start_command service(app, "service", "Run this machine's node as a systemd service", declare_service);

  std::string format = "text";
  bool as_json = false;
  auto* version_command = app.add_subcommand("version", "Print the version");
  version_command->add_flag("--json", as_json, "Print the document that the API serves at /version");
  declare_output(*version_command, format);
  version_command->footer("Examples:\n  troupe version\n  troupe version -o yaml");

  auto parts = declare_parts(app, *node.command);
  try {
    parse_command_line(app, arguments);
    for (auto* each : {&up, &node, &service}) each->read_file();
  } catch (const CLI::ParseError& e) {
    auto unknown = e.get_exit_code() == 0 ? std::string() : unknown_command(app); // 0: help was asked for.
    if (unknown.empty()) return app.exit(e);
    fmt::print(stderr, "{}\n", unknown);
    return e.get_exit_code();
  }
  if (up.chosen() || node.chosen() || service.chosen() || app.got_subcommand("store")) raise_open_file_limit();
  if (up.chosen()) return run_up(std::move(up.settings), arguments);
  if (service.chosen()) return run_service(std::move(service.settings), arguments);
  for (auto& part : parts)
    if (auto code = part()) return *code;
  if (node.chosen()) return run_node(std::move(node.settings), arguments);
  if (as_json || is_document(format))
    fmt::print("{}", document_text(troupe::api::json::parse(version_document()), format));
  else
    fmt::print("{}\n", version_line);
  return 0;
}
