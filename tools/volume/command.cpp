#include "tools/volume/command.hpp"
#include "policies/api/time.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/text/encoding.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <csignal>
#include <fmt/format.h>
#include <thread>
#include <unistd.h>

namespace troupe::tools::volume {

namespace {

api::json::object post_volume_request(api_client& cluster, const std::string& path, const api::json::object& request) {
  auto response = cluster.post(path, api::json::serialize(request));
  if (!response && response.error().code == 404)
    throw command_error("the API server runs a release without this command; upgrade it first");
  return unwrap(std::move(response));
}

api::json::object poll_volume_operation(api_client& cluster, const std::string& path, operation_group group) {
  std::optional<std::chrono::steady_clock::time_point> deadline;
  for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    auto status = cluster.get(path);
    if (status) return std::move(*status);
    const auto& error = status.error();
    const auto now = std::chrono::steady_clock::now();
    const bool is_temporary = error.code == 0 || error.code == 429 || error.code >= 500;
    if (!is_temporary || now > deadline.value_or(now))
      throw command_error(fmt::format("lost track of the operation, perhaps because the API server restarted: {}. "
                                      "Check '{}', and repeat the command",
                                      error.message,
                                      group == operation_group::volumes ? "troupe volume list" : "troupe backup list"));
    if (deadline) continue;
    deadline = now + std::chrono::seconds(30);
    fmt::print(stderr, "waiting for the API server: {}\n", text::escape_controls(error.message));
  }
}

command_runner declare_cancel(CLI::App& parent) {
  const auto choice = std::make_shared<cluster_choice>();
  auto* command = parent.add_subcommand("cancel", "Cancel the running backups, restores and moves");
  declare_choice(*command, choice);
  command->footer(
      "Cancels the operations that commands have started on this API server, and all scheduled volume jobs.\n"
      "The schedule tries again after an hour, or after backup-interval if that is shorter.\n"
      "A move that has not switched nodes yet is rolled back.\n\n"
      "Examples:\n  troupe volume cancel");
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    const auto result = post_volume_request(*connect_cluster(*choice), "/troupe/v1/volumes/cancel", {});
    const auto items = objects_at(result, "items");
    if (choice->json())
      print_document(result, choice->format);
    else if (items.empty())
      fmt::print("no operation is running on this API server\n");
    else
      print_objects(items, {{"CANCELED", "id"}, {"PROGRESS", "progress", "-"}});
    return 0;
  };
}

/// While it exists, Ctrl-C explains that the API server continues the operation.
class interruption_notice {
public:
  interruption_notice() : previous_(std::signal(SIGINT, explain)) {
    if (previous_ != SIG_DFL) std::signal(SIGINT, previous_); // The caller or its shell handles the signal.
  }
  ~interruption_notice() { std::signal(SIGINT, previous_); }
  interruption_notice(const interruption_notice&) = delete;
  interruption_notice& operator=(const interruption_notice&) = delete;

private:
  static void explain(int signal) {
    constexpr std::string_view text =
        "\nThe operation continues in the cluster. To stop it, run 'troupe volume cancel'.\n";
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), text.size());
    ::_exit(128 + signal);
  }

  void (*previous_)(int);
};

} // namespace

api::json::object run_operation(const cluster_choice& choice, const std::string& verb, api::json::object request,
                                operation_group group) {
  const auto cluster = connect_cluster(choice);
  const bool names_claim = !cell(request, "name").empty() || !cell(request, "claim").empty();
  if (names_claim && cell(request, "namespace").empty()) request["namespace"] = cluster->to().ns;
  return run_operation(*cluster, verb, request, group);
}

api::json::object run_operation(api_client& cluster, const std::string& verb, const api::json::object& request,
                                operation_group group, std::optional<std::chrono::seconds> timeout) {
  const auto started = std::chrono::steady_clock::now();
  const std::string prefix = group == operation_group::volumes ? "/troupe/v1/volumes/" : "/troupe/v1/backups/";
  const auto path = prefix + "operations/" + cell(post_volume_request(cluster, prefix + verb, request), "id");
  std::optional<interruption_notice> notice;
  if (verb != "list" && verb != "status" && verb != "check") notice.emplace();
  std::string shown;
  policies::queueing::backoff delays(std::chrono::milliseconds(10), std::chrono::milliseconds(500));
  while (true) {
    std::this_thread::sleep_for(delays.next());
    const auto status = poll_volume_operation(cluster, path, group);
    if (status.contains("error")) throw command_error(cell(status, "error"));
    if (status.contains("done")) return api::object_or_empty(status, {"result"});
    if (timeout && std::chrono::steady_clock::now() - started > *timeout)
      throw command_error(fmt::format("the operation did not finish within {} seconds", timeout->count()));
    if (const auto progress = cell(status, "progress"); std::exchange(shown, progress) != progress)
      fmt::print(stderr, "{}\n", text::escape_controls(progress));
  }
}

command_runner declare(CLI::App& app) {
  auto* command = app.add_subcommand("volume", "List, back up, restore and move local volumes");
  command->require_subcommand(1);
  command->footer("To back up and verify the cluster and its volumes together, use 'troupe backup'.\n\n"
                  "Examples:\n  troupe volume list\n  troupe volume backup data -n shop\n"
                  "  troupe volume restore data -n shop --to data-copy");
  std::vector<command_runner> runners{declare_backups(*command), declare_move(*command), declare_cancel(*command)};
  return [runners]() -> std::optional<int> {
    for (const auto& runner : runners)
      if (const auto status = runner()) return status;
    return std::nullopt;
  };
}

} // namespace troupe::tools::volume
