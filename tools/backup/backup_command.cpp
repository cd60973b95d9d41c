#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/backup/backup_file.hpp"
#include "tools/backup/snapshot.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/volume/command.hpp"
#include <CLI/CLI.hpp>
#include <ctime>
#include <filesystem>
#include <fmt/format.h>
#include <iostream>
#include <map>

namespace troupe::tools::backup {

namespace {

struct backup_command_flags : volume::backup_flags {
  snapshot_settings offline{};
  std::string lineage{};
  bool drill = false, force = false, yes = false;
};
using backup_table_rows = std::vector<api::json::object>;

void print_backup_messages(const backup_table_rows& rows) {
  std::map<std::string, std::vector<std::string>> subjects;
  for (const auto& row : rows)
    if (row.contains("message")) subjects[cell(row, "message")].push_back(cell(row, "subject"));
  for (const auto& [message, names] : subjects)
    fmt::print("\n{}:\n  {}\n", text::join(names, ", "), message);
}

void print_backup_table(const std::string& verb, bool is_drill, const backup_table_rows& rows) {
  const table_column name{"NAME", "subject"}, state{"STATE", "state"}, verified{"VERIFIED", "verified", "-"},
      taken{"TIME", "time"}, lineage{"LINEAGE", "lineage"}, size{"SIZE", "bytes"}, place{"BACKUP", "place"};
  if (verb == "status")
    print_objects(rows, {name,
                         {"NODE", "node", "-"},
                         state,
                         {"LAST-BACKUP", "lastBackup", "-"},
                         verified,
                         {"SURVIVES", "survives", "-"}});
  else if (verb == "init")
    print_objects(rows, {{"INITIALIZED", "location"}});
  else if (verb == "create")
    print_objects(rows, {name, size, {"NEW", "addedBytes", "-"}, state, place});
  else if (verb == "retire")
    print_objects(rows, {name, taken, size, {"DELETED", "place"}});
  else if (is_drill)
    print_objects(rows, {name, taken, lineage, state, {"RESTORED", "restored", "-"}, {"KEYS", "keys", "-"}, place});
  else
    print_objects(rows, {name, taken, lineage, size, state, verified, place});
}

void print_backup_result(const std::string& verb, bool is_drill, const api::json::object& result) {
  auto rows = volume::readable_rows(result);
  for (auto& row : rows) {
    row["subject"] =
        cell(row, "kind") == "Cluster" ? std::string("cluster") : cell(row, "namespace") + "/" + cell(row, "name");
    row["place"] = cell(row, "location", cell(row, "id"));
    if (row.contains("restored")) row["restored"] = api::bool_at(row, {"restored"}) ? "yes" : "no";
  }
  if (!rows.empty())
    print_backup_table(verb, is_drill, rows);
  else if (api::list_at(result, {"errors"}).empty())
    fmt::print("{}\n", verb == "list" || verb == "verify" ? "no backups found" : "nothing was changed");
  if (verb == "list") fmt::print("\nThis cluster's lineage is {}.\n", text::escape_controls(cell(result, "lineage")));
  // Only the status has one row for each name. In other tables, a message also needs the backup's ID.
  if (verb != "status")
    for (auto& row : rows)
      row["subject"] = fmt::format("{} ({})", cell(row, "subject"), cell(row, "place"));
  print_backup_messages(rows);
}

void confirm_retirement(const std::string& lineage) {
  const auto effect = fmt::format("permanently deletes the superseded backups of lineage {}", lineage);
  if (!can_prompt()) throw command_error(fmt::format("this command {}; confirm with --yes", effect));
  fmt::print(stderr, "This {}.\n", effect);
  if (!prompt_to_continue()) throw command_error("canceled; nothing was changed. To skip this question, use --yes");
}

int run_backup_verb(const std::string& verb, const backup_command_flags& flags) {
  if (verb == "retire" && !flags.yes) confirm_retirement(flags.lineage);
  const api::json::object request{{"namespace", flags.ns},
                                  {"name", flags.name},
                                  {"restore", flags.drill},
                                  {"lineage", flags.lineage},
                                  {"force", flags.force}};
  const auto result = volume::run_operation(flags, verb, request, volume::operation_group::backups);
  if (flags.json())
    print_document(result, flags.format);
  else
    print_backup_result(verb, flags.drill, result);
  if (const int status = volume::report_problems(result); status != 0) return status;
  const auto rows = objects_at(result, "items");
  if (verb == "verify" && rows.empty())
    throw command_error("nothing was verified; create a backup with 'troupe backup create'");
  const auto needs_attention = [&](const api::json::object& row) {
    return verb == "status" && row.contains("message");
  };
  return std::ranges::any_of(rows, needs_attention) ? 1 : 0;
}

std::string newest_intact_file(const std::filesystem::path& directory, const std::string& lineage) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    names.push_back(at->path().filename().string());
  if (error) throw command_error(fmt::format("cannot read {}: {}", directory.string(), error.message()));
  const auto is_intact = [&](const std::string& name) {
    const auto checked = verify((directory / name).string());
    if (!checked)
      fmt::print(stderr, "warning: skipping a damaged or unreadable backup: {}\n",
                 text::escape_controls(checked.error().message()));
    return checked.has_value();
  };
  const auto chosen = directory / unwrap(choose_backup_file(names, lineage, is_intact));
  for (const auto& name : names) {
    const bool is_standard = name.starts_with("troupe-") && (name.ends_with(".backup") || name.ends_with(".part"));
    if (!is_standard && name.find(".backup") != std::string::npos &&
        std::filesystem::last_write_time(directory / name, error) > std::filesystem::last_write_time(chosen, error))
      fmt::print(stderr, "warning: skipping the newer file {}, which does not have a standard name\n",
                 text::escape_controls(name));
  }
  return chosen.string();
}

int run_backup_restore(const backup_command_flags& flags) {
  auto settings = flags.offline;
  if (settings.file.empty() && flags.name.empty() && !flags.all)
    throw command_error("name a PVC or use --all to restore volumes, or use --from to restore the cluster");
  if (settings.file.empty()) return volume::run_backup_command("restore", flags);
  if (flags.data_dir.empty())
    throw command_error("--from requires --data-dir, the directory to restore the cluster into");
  if (flags.json()) throw command_error("a restore with --from has no JSON or YAML output; remove -o");
  settings.data_dir = flags.data_dir;
  if (std::error_code error; std::filesystem::is_directory(settings.file, error)) {
    settings.file = newest_intact_file(settings.file, flags.lineage);
    std::cout << "Using " << text::escape_controls(settings.file) << '\n';
  } else if (!flags.lineage.empty()) {
    throw command_error(fmt::format("--lineage requires a directory, but {} is not one", settings.file));
  }
  const int status = restore_snapshot(settings, std::time(nullptr), std::cout, std::cerr);
  if (status == 0)
    std::cout
        << "\nThe cluster has the settings of the backup. If you have changed the backup destination since then,\n"
           "set it again after the start. Then restore the volumes:\n\n  troupe backup restore --all\n";
  return status;
}

CLI::App* add_claim_verb(CLI::App& parent, backup_command_flags& flags, const char* verb, const char* summary) {
  auto* command = parent.add_subcommand(verb, summary);
  declare_pvc(*command, flags.name, "Name of a PersistentVolumeClaim (default: the cluster and its volumes)");
  command->add_option("-n,--namespace", flags.ns,
                      "Namespace of the volumes (default: all, or the context's for a PVC)");
  return command;
}

void declare_routine_verbs(CLI::App& parent, const std::shared_ptr<backup_command_flags>& flags) {
  auto* create = add_claim_verb(parent, *flags, "create", "Back up the cluster and its volumes now");
  create->footer(
      "Backs up the volumes that troupe.dev/backup=true selects, and then the cluster. With a PVC, it backs\n"
      "up only the volumes of that PVC's pod. The backup continues if you interrupt this command.\n\n"
      "Examples:\n  troupe backup create\n  troupe backup create data-db-0 -n shop");
  auto* list = add_claim_verb(parent, *flags, "list", "List the backups of all lineages, oldest first");
  list->footer("Examples:\n  troupe backup list\n  troupe backup list data-db-0 -n shop -o json");
  auto* status = parent.add_subcommand("status", "Show whether the cluster and each volume can be restored");
  status->footer("SURVIVES is the largest loss that the backup survives: nothing, the data's disk, or its host.\n"
                 "The exit status is 1 unless every row is Protected or Excluded.\n\n"
                 "Examples:\n  troupe backup status\n  troupe backup status -o json");
  auto* check = add_claim_verb(parent, *flags, "verify", "Read the backups and check them for damage");
  check->add_flag("--restore", flags->drill, "Test a restore into a temporary directory, without changing live data");
  check->footer("The exit status is 1 if a backup is damaged, or if there is no backup.\n\n"
                "Examples:\n  troupe backup verify\n  troupe backup verify --restore\n"
                "  troupe backup verify data-db-0 -n shop");
  for (auto* command : {create, list, status, check})
    declare_choice(*command, flags);
}

void declare_restore_verb(CLI::App& parent, const std::shared_ptr<backup_command_flags>& flags) {
  auto* command = parent.add_subcommand("restore", "Restore volumes, or restore the cluster with --from");
  volume::declare_restore_flags(*command, *flags);
  auto* from = command->add_option("--from", flags->offline.file, "Cluster backup file, or a directory of them");
  command->add_option("--lineage", flags->lineage, "Lineage to restore if the directory has several")->needs(from);
  for (auto* option : declare_cluster_restore_flags(*command, flags->offline))
    option->needs(from);
  declare_choice(*command, flags);
  command->get_option("--data-dir")
      ->description("Data directory of a control-plane node. With --from, the directory to restore into");
  from->type_name("PATH")->excludes("pvc", "--namespace", "--backup", "--to", "--node", "--overwrite", "--all",
                                    "--kubeconfig", "--context", "--cluster");
  command->footer(
      "To restore the cluster, use --from on the host that will run it, while its node is stopped. From a\n"
      "directory, the command uses the newest backup that passes verification. Then start the cluster, and\n"
      "restore its volumes with --all. If you name a deleted PVC, it is recreated.\n\n"
      "Examples:\n  troupe backup restore --from /mnt/backups --data-dir /var/lib/troupe\n"
      "  troupe backup restore --all\n"
      "  troupe backup restore data-db-0 -n shop --to copy\n"
      "  troupe backup restore data-db-0 -n shop --backup 1a2b3c4d --overwrite");
}

void declare_destination_verbs(CLI::App& parent, const std::shared_ptr<backup_command_flags>& flags) {
  auto* init = parent.add_subcommand("init", "Accept a backup destination whose marker is missing");
  init->footer("A missing marker usually means that a share is not mounted, so check that first. Use this command\n"
               "after you replace or erase a destination. It applies to the directory and bucket of the host that\n"
               "serves the request.\n\n"
               "Examples:\n  troupe backup init");
  auto* retire = parent.add_subcommand("retire", "Delete the superseded backups of another lineage");
  retire->add_option("lineage", flags->lineage, "Lineage to retire, as 'troupe backup list' shows it")->required();
  retire->add_flag("--force", flags->force, "Retire the lineage even if it has a recent backup");
  retire->add_flag("-y,--yes", flags->yes, "Do not ask for confirmation");
  retire->footer("A restored cluster starts a new lineage and keeps the backups of its source. Retire the old lineage\n"
                 "only if that cluster no longer exists. Backups without a verified replacement are kept.\n\n"
                 "Examples:\n  troupe backup retire initial\n  troupe backup retire 1a2b3c4d --yes");
  for (auto* command : {init, retire})
    declare_choice(*command, flags);
}

} // namespace

command_runner declare(CLI::App& app) {
  const auto flags = std::make_shared<backup_command_flags>();
  auto* command = app.add_subcommand("backup", "Back up, verify and restore the cluster and its volumes");
  command->require_subcommand(1);
  command->footer("Examples:\n  troupe backup status\n  troupe backup create\n  troupe backup verify --restore");
  declare_routine_verbs(*command, flags);
  declare_restore_verb(*command, flags);
  declare_destination_verbs(*command, flags);
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    const auto verbs = command->get_subcommands();
    const auto& verb = verbs.front()->get_name();
    return verb == "restore" ? run_backup_restore(*flags) : run_backup_verb(verb, *flags);
  };
}

} // namespace troupe::tools::backup
