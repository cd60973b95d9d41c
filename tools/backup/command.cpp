#include "tools/backup/snapshot.hpp"
#include "tools/bench/progress.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <ctime>
#include <iostream>
#include <memory>

namespace troupe::tools::backup {

namespace {

using settings_ptr = std::shared_ptr<snapshot_settings>;

CLI::App* with_file(CLI::App& parent, const settings_ptr& s, const char* name, const char* text) {
  auto* command = parent.add_subcommand(name, text);
  command->add_option("file", s->file, "Path of the backup file")->required();
  return command;
}

CLI::App* declare_save(CLI::App& parent, const settings_ptr& s) {
  auto* save = with_file(parent, s, "save", "Back up a running or stopped cluster, or a standalone store");
  declare_kubeconfig(*save, s->kubeconfig, s->context);
  save->add_option("--data-dir", s->data_dir,
                   "Data directory of a control-plane node or standalone store. A stopped store is read directly");
  save->add_flag("!--without-keys", s->keys, "Omit the cluster's CA key and service account signing key");
  save->add_option("--endpoint", s->endpoint, "HOST:PORT of a standalone store that serves the etcd API")
      ->excludes("--kubeconfig", "--context", "--data-dir");
  save->add_option("--cacert", s->ca,
                   "CA certificate of the endpoint, in PEM format. Without it, the connection is not encrypted");
  save->add_option("--cert", s->certificate, "Client certificate for the endpoint, in PEM format");
  save->add_option("--key", s->key, "Private key of the client certificate, in PEM format");
  save->footer("The backup contains all of the cluster's secrets, so only its owner can read the file.\n\n"
               "Examples:\n"
               "  troupe store snapshot save cluster.backup\n"
               "  troupe store snapshot save cluster.backup --kubeconfig admin.conf\n"
               "  troupe store snapshot save kv.backup --endpoint 127.0.0.1:2379");
  return save;
}

CLI::App* declare_restore(CLI::App& parent, const settings_ptr& s) {
  auto* restore = with_file(parent, s, "restore", "Restore a backup into a data directory");
  restore
      ->add_option("--data-dir", s->data_dir,
                   "A new directory, or the data directory of one of the cluster's control-plane nodes")
      ->required();
  declare_cluster_restore_flags(*restore, *s);
  restore->footer("Run this command on the host that will run the cluster. The restored cluster starts with this\n"
                  "control-plane node only, and the other control-plane nodes must join again.\n\n"
                  "Examples:\n"
                  "  troupe store snapshot restore cluster.backup --data-dir /var/lib/troupe\n"
                  "  troupe store snapshot restore cluster.backup --data-dir /var/lib/troupe --replace\n"
                  "  troupe store snapshot restore kv.backup --data-dir /tmp/kv2");
  return restore;
}

} // namespace

std::vector<CLI::Option*> declare_cluster_restore_flags(CLI::App& command, snapshot_settings& s) {
  return {
      command.add_flag("--replace", s.replace, "Move the node's existing store aside and replace it"),
      command.add_flag("--one-shard", s.one_shard, "Restore all resource types into shard 0"),
      command.add_option("--node-name", s.node_name, "Node name to use in a new directory (default: the hostname)"),
      command.add_option("--pki", s.pki,
                         "Directory with ca.crt, ca.key and sa.key, for a backup that was saved without keys"),
      command
          .add_option("--revisions-ahead", s.revisions_ahead,
                      "Number to add to the backup's revision. It must exceed the number of writes since the backup "
                      "(default: a random number above 1,000,000,000 for a cluster, 1 for a standalone store)")
          ->check(CLI::Range(std::int64_t(1), std::int64_t(1) << 40))};
}

command_runner declare_snapshot(CLI::App& store) {
  auto s = std::make_shared<snapshot_settings>();
  auto* snapshot = store.add_subcommand("snapshot", "Save, verify and restore backups");
  snapshot->require_subcommand(1);
  snapshot->footer("These files contain no volume data. To back up the cluster and its volumes together, use\n"
                   "'troupe backup'.\n\n"
                   "Examples:\n  troupe store snapshot save cluster.backup\n"
                   "  troupe store snapshot status cluster.backup\n"
                   "  troupe store snapshot restore cluster.backup --data-dir /var/lib/troupe");
  auto* save = declare_save(*snapshot, s);
  auto* restore = declare_restore(*snapshot, s);
  auto* status = with_file(*snapshot, s, "status", "Verify a backup and show its contents");
  declare_output(*status, s->format);
  status->footer("Examples:\n  troupe store snapshot status cluster.backup\n"
                 "  troupe store snapshot status cluster.backup -o json");
  return [=]() -> std::optional<int> {
    if (*save) {
      bench::catch_signals();
      return save_snapshot(*s, std::time(nullptr), std::cout, std::cerr);
    }
    if (*restore) return restore_snapshot(*s, std::time(nullptr), std::cout, std::cerr);
    if (*status) return show_snapshot(*s, std::cout, std::cerr);
    return std::nullopt;
  };
}

} // namespace troupe::tools::backup
