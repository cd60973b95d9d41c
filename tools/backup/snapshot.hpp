#pragma once
#include <cstdint>
#include <iosfwd>
#include <string>
#include <vector>

/// `troupe store snapshot …`: backups of a cluster, or of a store alone (docs/guide/backup-restore.md).
namespace troupe::tools::backup {

struct snapshot_settings {
  std::string file;
  std::string kubeconfig;           ///< of a running cluster
  std::string context;              ///< in that kubeconfig
  std::string data_dir;             ///< of a running or stopped node, or of a stopped store; where a restore goes
  std::string endpoint;             ///< HOST:PORT of a store that serves the etcd API
  std::string ca, certificate, key; ///< PEM files for the endpoint; no CA = plain text
  bool keys = true;                 ///< the backup of a cluster has its keys
  std::string pki;                  ///< folder with ca.crt, ca.key and sa.key for a backup without keys
  std::string node_name;            ///< of a restored cluster in a new directory; empty: that of this host
  std::int64_t revisions_ahead = 0; ///< 0: as many as fit the kind of backup
  bool one_shard = false;           ///< a restore puts all shards into one
  bool replace = false;             ///< a restore puts aside the store that is there
  std::string format = "table";     ///< or json or yaml
};

// Each gives the exit status; errors are one line on `err`.
/// The file appears when it is whole, on disk, and has been read back.
[[nodiscard]] int save_snapshot(const snapshot_settings& s, std::int64_t now_seconds, std::ostream& out,
                                std::ostream& err);
/// After an error the directory is as before.
[[nodiscard]] int restore_snapshot(const snapshot_settings& s, std::int64_t now_seconds, std::ostream& out,
                                   std::ostream& err);
/// Reads all of it.
[[nodiscard]] int show_snapshot(const snapshot_settings& s, std::ostream& out, std::ostream& err);

/// "2026-12-18T15:04:05Z"
[[nodiscard]] std::string when(std::int64_t seconds);
[[nodiscard]] int fail(std::ostream& err, const std::string& why);

} // namespace troupe::tools::backup

namespace CLI {
class App;
class Option;
} // namespace CLI

namespace troupe::tools::backup {

/// Adds the optional flags of a cluster restore, and returns them.
std::vector<CLI::Option*> declare_cluster_restore_flags(CLI::App& command, snapshot_settings& s);

} // namespace troupe::tools::backup
