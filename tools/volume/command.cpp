#include "tools/volume/command.hpp"
#include "policies/api/time.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/text/encoding.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <thread>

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
  command->footer("Cancels all operations that commands have started on this API server. Scheduled backups continue.\n"
                  "A move that has not switched nodes yet is rolled back within 75 seconds.\n\n"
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

namespace {

void declare_claim_flags(CLI::App& command, backup_flags& flags) {
  declare_pvc(command, flags.name, "Name of the PersistentVolumeClaim");
  command.add_option("-n,--namespace", flags.ns, "Namespace (default: the context's, or every one with --all)");
}

void print_volume_rows(const std::string& verb, const backup_flags& flags, std::vector<api::json::object> rows) {
  for (auto& row : rows) {
    row["scheduled"] = api::bool_at(row, {"scheduled"}) ? "yes" : "no";
    const auto name = fmt::format("{}/{}", cell(row, "namespace"), cell(row, "name"));
    if (row.contains("message")) fmt::print(stderr, "warning: {}: {}\n", name, cell(row, "message"));
    if (verb == "backup")
      fmt::print("{} saved as {}: {}, {} new\n", name, cell(row, "id"), cell(row, "bytes"), cell(row, "addedBytes"));
    else if (api::bool_at(row, {"reused"}))
      fmt::print("{} now uses its existing data on {}; no backup was restored\n", name, cell(row, "node"));
    else if (verb == "restore")
      fmt::print("{} restored on {} from backup {} of {}\n", name, cell(row, "node"), cell(row, "id"),
                 cell(row, "time"));
  }
  if (flags.backups)
    print_objects(rows,
                  {{"NAMESPACE", "namespace"}, {"PVC", "name"}, {"ID", "id"}, {"TIME", "time"}, {"SIZE", "bytes"}});
  else if (verb == "list")
    print_objects(rows, {{"NAMESPACE", "namespace"},
                         {"PVC", "name"},
                         {"NODE", "node"},
                         {"STATUS", "status"},
                         {"SIZE", "bytes", "-"},
                         {"CAPACITY", "capacityBytes"},
                         {"SCHEDULED", "scheduled"},
                         {"LAST-BACKUP", "lastBackup", "-"}});
}

} // namespace

std::vector<api::json::object> readable_rows(const api::json::object& result) {
  const auto now = std::chrono::floor<api::duration>(std::chrono::system_clock::now());
  auto rows = objects_at(result, "items");
  for (auto& row : rows) {
    for (auto& member : row)
      if (member.value().is_string()) member.value() = text::escape_controls(std::string(member.value().get_string()));
    for (const auto* field : {"bytes", "capacityBytes", "addedBytes"})
      if (row.contains(field))
        row[field] = policies::inspection::short_bytes(static_cast<std::uint64_t>(api::int_at(row, {field})));
    // A time in the future comes from a wrong clock, and stays as it is.
    for (const auto* field : {"lastBackup", "verified"})
      if (const auto time = api::parse_time(cell(row, field)); time && *time <= now + std::chrono::seconds(1))
        row[field] = api::human_duration(now - *time) + " ago";
    if (const auto age = api::int_at(row, {"ageSeconds"}, -1); age >= 0)
      row["lastBackup"] = api::human_duration(std::chrono::seconds(age)) + " ago";
  }
  return rows;
}

int report_problems(const api::json::object& result) {
  std::fflush(stdout);
  for (const auto& warning : api::strings_at(result, {"warnings"}))
    fmt::print(stderr, "warning: {}\n", text::escape_controls(warning));
  int status = 0;
  for (const auto& error : api::strings_at(result, {"errors"}))
    status = complain(error);
  return status;
}

int run_backup_command(const std::string& verb, const backup_flags& flags) {
  if (verb != "list" && flags.name.empty() && !flags.all) return complain("name a PVC, or use --all");
  const auto result = run_operation(flags, verb,
                                    {{"namespace", flags.ns},
                                     {"name", flags.name},
                                     {"backups", flags.backups},
                                     {"backup", flags.backup},
                                     {"to", flags.to},
                                     {"node", flags.node},
                                     {"overwrite", flags.overwrite}});
  const auto rows = readable_rows(result);
  const auto errors = api::strings_at(result, {"errors"});
  if (flags.json())
    print_document(result, flags.format);
  else if (verb == "restore" && rows.empty() && errors.empty())
    fmt::print("no volume is missing its data\n");
  else
    print_volume_rows(verb, flags, rows);
  return report_problems(result);
}

void declare_restore_flags(CLI::App& command, backup_flags& flags) {
  declare_claim_flags(command, flags);
  command.add_option("--backup", flags.backup, "ID or time of the backup (default: the newest)")
      ->check([](const std::string& id) { return std::string(id.empty() ? "the value is empty" : ""); });
  command.add_option("--to", flags.to, "Name of another PVC to restore into. It is created if necessary");
  command.add_option("--node", flags.node, "Node for a new volume, or for one whose node was removed")
      ->transform(bare_node_name);
  command.add_flag("--overwrite", flags.overwrite, "Replace the data in the volume. No pod may be using it");
  command.add_flag("--all", flags.all, "Restore every volume whose data is missing")
      ->excludes("pvc", "--backup", "--to", "--overwrite");
}

command_runner declare_backups(CLI::App& parent) {
  const auto flags = std::make_shared<backup_flags>();
  auto* list = parent.add_subcommand("list", "List local volumes with their size and last backup");
  list->add_option("-n,--namespace", flags->ns, "Namespace to list (default: all)");
  list->add_flag("--backups", flags->backups, "List the backups instead, including those of deleted PVCs");
  list->footer("Examples:\n  troupe volume list\n  troupe volume list --backups -n shop -o json");

  auto* save = parent.add_subcommand("backup", "Back up local volumes now");
  auto* restore = parent.add_subcommand("restore", "Restore local volumes from their backups");
  declare_claim_flags(*save, *flags);
  save->add_flag("--all", flags->all, "Back up every volume that troupe.dev/backup=true selects")->excludes("pvc");
  save->footer("The volumes of one pod are saved together, and the pod is frozen for a moment. The node needs\n"
               "restic. The backup continues if you interrupt this command.\n\n"
               "Examples:\n  troupe volume backup data-db-0 -n shop\n  troupe volume backup --all");

  declare_restore_flags(*restore, *flags);
  restore->footer("A deleted PVC is recreated. The restore continues if you interrupt this command.\n\n"
                  "Examples:\n  troupe volume restore data-db-0 -n shop --to copy --node host2\n"
                  "  troupe volume restore data-db-0 -n shop --backup 1a2b3c4d --overwrite\n"
                  "  troupe volume restore --all");
  for (auto* command : {list, save, restore})
    declare_choice(*command, flags);
  return [=]() -> std::optional<int> {
    for (const auto* command : {list, save, restore})
      if (*command) return run_backup_command(command->get_name(), *flags);
    return std::nullopt;
  };
}

namespace {

struct move_options : cluster_choice {
  std::string claim{}, ns{}, from{}, to{};
  std::chrono::seconds timeout = std::chrono::minutes(5);
  bool force = false, disable_eviction = false;
};

int run_move(const move_options& options) {
  const auto result = run_operation(options, "move",
                                    {{"namespace", options.ns},
                                     {"claim", options.claim},
                                     {"from", options.from},
                                     {"to", options.to},
                                     {"force", options.force},
                                     {"disableEviction", options.disable_eviction},
                                     {"timeoutSeconds", options.timeout.count()}});
  const auto items = objects_at(result, "items");
  if (options.json())
    print_document(result, options.format);
  else if (items.empty())
    fmt::print("node {} has no local volumes\n", options.from);
  int status = 0;
  for (const auto& item : items) {
    const auto name = cell(item, "claim").empty() ? cell(item, "volume")
                                                  : fmt::format("{}/{}", cell(item, "namespace"), cell(item, "claim"));
    if (item.contains("error"))
      status = complain(fmt::format("move of {}: {}", name, cell(item, "error")));
    else if (!options.json() && cell(item, "from") == options.to)
      fmt::print("{} is on {} already\n", name, options.to);
    else if (!options.json())
      fmt::print("{} moved from {} to {}\n", name, cell(item, "from"), options.to);
  }
  return status;
}

} // namespace

command_runner declare_move(CLI::App& parent) {
  const auto options = std::make_shared<move_options>();
  auto* command = parent.add_subcommand("move", "Move local volumes and their pods to another node");
  auto* claim = declare_pvc(*command, options->claim, "Name of the PersistentVolumeClaim");
  auto* ns = command->add_option("-n,--namespace", options->ns, "Namespace of the PVC (default: the context's)");
  command->add_option("--from", options->from, "Move all volumes of this node")
      ->type_name("NODE")
      ->excludes(claim)
      ->excludes(ns)
      ->transform(bare_node_name);
  command->add_option("--to", options->to, "Node that receives the volumes")
      ->type_name("NODE")
      ->required()
      ->transform(bare_node_name);
  command->add_flag("--force", options->force, "Move the data even if its pods would not run on the new node");
  command->add_flag("--disable-eviction", options->disable_eviction,
                    "Delete the pods instead of evicting them, which ignores PodDisruptionBudgets");
  add_unit_flag(*command, "--timeout", options->timeout, units::whole_seconds(units::second),
                "How long to wait for each step other than the copy");
  declare_choice(*command, options);
  command->footer("Copies the data while the pods run, then evicts them and copies the rest. The volumes of one pod\n"
                  "move together. The move continues if you interrupt this command.\n\n"
                  "Examples:\n  troupe volume move data-db-0 -n shop --to host2\n"
                  "  troupe volume move --from host1 --to host2");
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    return run_move(*options);
  };
}

} // namespace troupe::tools::volume
