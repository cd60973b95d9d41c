#include "policies/api/time.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/text/encoding.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/subcommands.hpp"
#include "tools/volume/command.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace troupe::tools::volume {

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

} // namespace troupe::tools::volume
