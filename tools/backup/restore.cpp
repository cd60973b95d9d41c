#include "policies/cluster/join/admission.hpp"
#include "policies/framework/node_record.hpp"
#include "tools/backup/backup_file.hpp"
#include "tools/backup/restore_cluster.hpp"
#include "tools/backup/restore_directory.hpp"
#include "tools/backup/snapshot.hpp"
#include "tools/options/command_error.hpp"
#include "tools/options/shell_word.hpp"
#include <charconv>
#include <fmt/ostream.h>
#include <fmt/ranges.h>

namespace troupe::tools::backup {

namespace {

int restore_store(const snapshot_settings& s, const storage::backup::summary& found, std::ostream& out,
                  std::ostream& err) {
  if (!s.pki.empty() || !s.node_name.empty() || s.replace)
    return fail(
        err, "this is a backup of a standalone store: --pki, --node-name and --replace apply only to cluster backups");
  storage::backup::reader from(unwrap(read_from(s.file)));
  const auto newest = unwrap(restore_directory(from, s.data_dir, {.revisions_ahead = s.revisions_ahead, .edit = {}}));
  fmt::print(out, "Snapshot restored into {}: {} keys, next revision {}\n", s.data_dir, found.keys, newest + 1);
  return 0;
}

/// What the user does next.
void tell(const restored_cluster& r, const storage::backup::summary& found, std::ostream& out) {
  fmt::print(out, "Cluster restored into {} as of {}: {} keys in {} shard{}\n\n  troupe {} --data-dir {}\n",
             r.node.data_dir, when(found.head.taken_seconds), found.keys, r.shards, r.shards == 1 ? "" : "s",
             r.node.founder ? "up" : "node", shell_word(r.node.data_dir));
  if (!r.put_aside.empty()) fmt::print(out, "\nThe previous store was moved to {}\n", r.put_aside);
  if (auto& former = r.members.former; !former.empty())
    fmt::print(out, "\nNo longer members, because their data differs from the backup: {}\nOn each of them, run "
                    "'troupe node reset', which keeps its volumes, and then the join command that it prints.\n"
                    "Create the token with 'troupe token create --roles control-plane,worker'.\n",
               fmt::join(former, ", "));
}

} // namespace

int restore_snapshot(const snapshot_settings& s, std::int64_t now_seconds, std::ostream& out, std::ostream& err) try {
  cluster_facts known;
  std::string unreadable;
  auto found = verify(s.file, [&](const storage::backup::entry& e) {
    auto* kv = std::get_if<storage::mvcc::key_value>(&e);
    if (kv && kv->key.starts_with(policies::cluster::node_records_prefix)) {
      auto record = policies::cluster::decode_node_record(*kv->value);
      if (record) known.nodes.push_back(std::move(*record));
      else unreadable = record.error();
    } else if (kv && kv->key == policies::cluster::shard_map_key) {
      auto map = policies::cluster::decode_shard_map(*kv->value);
      if (map) known.shards = std::move(*map);
      else unreadable = map.error();
    } else if (kv && kv->key == policies::joining::last_id_key) {
      auto& text = *kv->value;
      std::from_chars(text.data(), text.data() + text.size(), known.last_id);
    }
  });
  if (!found) return fail(err, found.error());
  if (found->head.about.empty()) return restore_store(s, *found, out, err);
  auto identity = policies::joining::decode_cluster_identity(found->head.about);
  if (!identity) return fail(err, fmt::format("{}: {}", s.file, identity.error()));
  if (!unreadable.empty()) return fail(err, fmt::format("{}: {}", s.file, unreadable));
  known.identity = std::move(*identity);
  tell(unwrap(restore_cluster(s, known, now_seconds)), *found, out);
  return 0;
} catch (const command_error& error) {
  return fail(err, error.what());
}

} // namespace troupe::tools::backup
