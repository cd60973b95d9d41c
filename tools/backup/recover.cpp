#include "tools/backup/recover.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/framework/base/chance.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/saved_store.hpp"
#include "actors/process/stopped_store.hpp"
#include "actors/store/member/replica_record.hpp"
#include "actors/store/member/shard_files.hpp"
#include "net/certificates/files.hpp"
#include "policies/api/resource.hpp"
#include "policies/cluster/join/restoration.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/store/interface/first_revision.hpp"
#include "policies/text/encoding.hpp"
#include "storage/mvcc/command.hpp"
#include "storage/raft/encoding.hpp"
#include "tools/backup/snapshot.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <fmt/ostream.h>
#include <fmt/ranges.h>
#include <iostream>
#include <map>

namespace troupe::tools::backup {

using actors::cluster::data_dir_lock, actors::cluster::load_instance, actors::cluster::map_in,
    actors::cluster::open_shard_of, actors::cluster::stores_in;

namespace {

namespace cluster = policies::cluster;
namespace mvcc = storage::mvcc;
namespace raft = storage::raft;
using cluster::component;

/// Appends entries in a new term and declares everything committed.
void append(actors::store::shard_files& files, const std::vector<std::pair<raft::entry_kind, std::string>>& what) {
  auto& log = *files.log;
  auto hard = log.hard();
  ++hard.term.value;
  hard.vote = {};
  storage::log::record r;
  auto index = log.last_index();
  for (auto& [kind, data] : what)
    r.entries.push_back({hard.term, ++index, kind, std::make_shared<const std::string>(data)});
  hard.commit = index;
  r.hard = hard;
  r.must_sync = true;
  unwrap(log.write({&r, 1}));
}

void vote_alone(const std::string& path, std::uint64_t own) {
  actors::store::store_config config;
  config.path = path;
  auto files = actors::store::open_shard(config);
  if (!files) throw command_error(fmt::format("open {}: {}", path, files.error().text()));
  raft::configuration alone;
  alone.voters = {{own}};
  append(**files, {{raft::entry_kind::configuration, raft::encode(alone)}});
  unwrap(actors::store::save_identity(path, {}));
}

std::vector<cluster::node_record> nodes_in(mvcc::state& state) {
  auto found = state.range({.keys = mvcc::key_range::prefix(std::string(cluster::node_records_prefix))});
  if (!found) throw command_error(found.error().detail);
  std::vector<cluster::node_record> out;
  for (auto& kv : found->kvs)
    out.push_back(unwrap(cluster::decode_node_record(*kv->value)));
  return out;
}

std::string path_of(const std::string& store, std::uint32_t shard) {
  return shard == 0 ? store : fmt::format("{}-{}", store, shard);
}

struct content {
  cluster::shard_map map;
  std::vector<cluster::node_record> nodes;
  survivor found;
  bool has_keys = false;        ///< The node can run an API server.
  bool keeps_api_hosts = false; ///< Hosts with an API server and no store stay in the cluster.
};

content read_content(const std::string& store, std::uint64_t own) {
  const auto files = unwrap(open_shard_of(store, own));
  content out{unwrap(map_in(*files->state)), nodes_in(*files->state), {}};
  out.found.revision = files->state->current();
  const auto pki = std::filesystem::path(store).parent_path() / "pki";
  out.has_keys = std::filesystem::exists(pki / "ca.key") && std::filesystem::exists(pki / "sa.key");
  for (auto& n : out.nodes) {
    if (n.has(component::store) && n.id != own) out.found.others.push_back(n.name);
    out.keeps_api_hosts = out.keeps_api_hosts || (n.has(component::apiserver) && !n.has(component::store));
  }
  const auto self = std::ranges::find(out.nodes, own, &cluster::node_record::id);
  if (self != out.nodes.end() && !self->components().has(component::apiserver) && !out.keeps_api_hosts && !out.has_keys)
    throw command_error(fmt::format("no API server would remain, and this node does not have the keys to run one: copy "
                                    "ca.key and sa.key from an API server host to {}, or restore a backup",
                                    pki.string()));
  for (auto& s : out.map.shards) {
    if (s.in_memory) continue;
    ++out.found.shards;
    if (!s.hosts.empty() && !s.hosts.contains(own))
      throw command_error(fmt::format(
          "shard {} is placed on other hosts: recover on a host that has all shards, or restore a backup", s.id));
    if (!std::filesystem::exists(path_of(store, s.id) + "/FORMAT"))
      throw command_error(
          fmt::format("this node has no replica of shard {} yet: recover on another node, or restore a backup", s.id));
    if (s.id != 0) unwrap(open_shard_of(path_of(store, s.id), own)); // It must be intact and complete.
  }
  return out;
}

mvcc::revision recovered_revision(mvcc::revision newest) {
  const auto now = std::chrono::system_clock::to_time_t(actors::cluster::local_host().now());
  return unwrap(cluster::first_revision_after(
      {.newest_revision = newest, .now_seconds = now, .random = actors::system_chance()}));
}

/// What the cluster's own keys and the objects of lost nodes have to become, by shard.
std::map<std::uint32_t, mvcc::txn_request> changes(content& c, std::uint64_t own) {
  std::map<std::uint32_t, mvcc::txn_request> out;
  auto put = [&](std::string key, std::string value) {
    mvcc::put_request p;
    p.key = std::move(key);
    p.value = mvcc::make_bytes(std::move(value));
    out[0].success.emplace_back(std::move(p));
  };
  auto erase = [&](const api::group_resource& type, const api::object_key& key) {
    auto shard = cluster::shard_of(c.map, type.text());
    if (auto* s = c.map.find(shard); s && s->in_memory) return; // Nothing is left there.
    mvcc::delete_range_request gone;
    gone.keys = {api::storage_key(type, key), {}};
    out[shard].success.emplace_back(std::move(gone));
  };
  const auto before = c.nodes;
  for (auto& n : c.nodes) {
    if (!n.has(component::store) || n.id == own) continue;
    n.removed = true;
    erase({"", "nodes"}, {"", n.name});
    erase({"coordination.k8s.io", "leases"}, {"kube-node-lease", n.name});
  }
  auto added = policies::joining::orphaned_components(before, c.nodes);
  if (c.has_keys) added = added | cluster::component_set{component::apiserver};
  for (auto& n : c.nodes) {
    if (n.id != own) continue;
    if (!n.components().has_all(added)) n.place(n.components() | added);
    n.lineage = cluster::cluster_lineage(before) + 1 + c.found.revision;
  }
  policies::joining::overtake_placements(c.nodes);
  for (std::size_t i = 0; i < c.nodes.size(); ++i)
    if (c.nodes[i] != before[i]) put(cluster::node_record_key(c.nodes[i].id), encode(c.nodes[i]));
  auto map = c.map;
  for (auto& s : map.shards) {
    if (s.in_memory) {
      s.in_memory = cluster::forsaken(std::move(*s.in_memory));
      s.in_memory->reserved = recovered_revision(s.in_memory->reserved); // The next group starts there.
    }
    s.hosts.clear();
  }
  // A running API server host may know a newer map, and accepts only one with a higher revision.
  if (map != c.map || c.keeps_api_hosts) {
    ++map.changes;
    put(std::string(cluster::shard_map_key), cluster::encode(map));
  }
  return out;
}

/// A running node or client may have seen writes that this replica lacks. Without the history, it must list again.
void discard_history(const std::string& path, std::uint64_t own) {
  const auto files = unwrap(open_shard_of(path, own));
  const auto next = recovered_revision(files->state->current());
  const mvcc::command advance = mvcc::placement_request(mvcc::advance_request{next});
  const mvcc::command compact = mvcc::compact_request{next};
  append(*files,
         {{raft::entry_kind::command, mvcc::encode(advance)}, {raft::entry_kind::command, mvcc::encode(compact)}});
}

} // namespace

error_or<survivor> look_at_survivor(const std::string& store, std::uint64_t own) try {
  return read_content(store, own).found;
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

error_or<survivor> recover_store(const std::string& store, std::uint64_t own) try {
  // The first read checks that all shards are present before anything is changed.
  const auto before = read_content(store, own);
  for (auto& s : before.map.shards)
    if (!s.in_memory) vote_alone(path_of(store, s.id), own);
  auto now = read_content(store, own);
  for (auto& s : now.map.shards)
    if (!s.in_memory) discard_history(path_of(store, s.id), own);
  auto wanted = changes(now, own);
  // Shard 0 is changed last, because a second attempt reads the lost nodes from it.
  for (auto s = wanted.rbegin(); s != wanted.rend(); ++s) {
    const auto files = unwrap(open_shard_of(path_of(store, s->first), own));
    append(*files, {{raft::entry_kind::command, mvcc::encode(s->second)}});
  }
  // The node reads its peers from this file before its store is open.
  auto roster = std::filesystem::path(store).parent_path() / "roster.json";
  if (std::filesystem::exists(roster) || std::filesystem::exists(roster.parent_path() / "cluster.json"))
    unwrap(net::certificates::save_public(roster, cluster::encode(now.nodes)));
  return std::move(now.found);
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

int recover(const recover_settings& s, std::ostream& out, std::ostream& err) {
  if (!std::filesystem::exists(s.data_dir + "/cluster.json"))
    return fail(err, fmt::format("{} is not a node's data directory", s.data_dir));
  auto lock = data_dir_lock::take(s.data_dir);
  if (!lock) return fail(err, lock.error().message());
  auto node = load_instance(s.data_dir);
  if (!node) return fail(err, node.error().message());
  if (!node->control_plane)
    return fail(err, fmt::format("{} is a worker: recover on a control-plane node", node->node_name));
  if (!node->components().has(component::store))
    return fail(err, fmt::format("{} does not run the store: recover on a node that does", node->node_name));
  const auto store = s.data_dir + "/store";
  auto found = s.yes ? recover_store(store, node->node_id) : look_at_survivor(store, node->node_id);
  if (!found) return fail(err, found.error().message());
  if (found->others.empty() && !s.yes) {
    fmt::print(out, "{} is the only node with the store, so there is nothing to recover: start it\n", node->node_name);
    return 0;
  }
  const auto others = fmt::format("{}", fmt::join(found->others, ", "));
  if (!s.yes) {
    fmt::print(out,
               "{} has the cluster's data up to revision {}. With --yes, it becomes the only voter of the store.\n"
               "- Writes that were committed while this node was behind or offline are lost.\n"
               "- {} must never run again with their current data. Make sure that they stay stopped.\n",
               node->node_name, found->revision, others);
    return fail(err, "nothing was changed: add --yes if the other control-plane nodes are permanently lost");
  }
  try {
    for (const auto& replica : stores_in(s.data_dir))
      actors::store::clear_outdated_mark(replica);
  } catch (const std::runtime_error& error) {
    return fail(err, error.what());
  }
  fmt::print(out, "{} is the only voter of the store now, as of revision {}\n\n  troupe {} --data-dir {}\n",
             node->node_name, found->revision, node->founder ? "up" : "node", text::shell_word(s.data_dir));
  if (!others.empty())
    fmt::print(out,
               "\nNo longer members: {}\nOn each of them, run 'troupe node reset', which keeps its volumes, and then "
               "the join command that it prints.\n"
               "Create the token with 'troupe token create --roles control-plane,worker'.\n",
               others);
  return 0;
}

command_runner declare_recover(CLI::App& store) {
  auto s = std::make_shared<recover_settings>();
  s->data_dir = default_data_dir();
  auto* command =
      store.add_subcommand("recover", "Recover from the permanent loss of quorum, using this control-plane node only");
  command
      ->add_option("--data-dir", s->data_dir,
                   "Data directory of the surviving control-plane node, which must be stopped")
      ->envname("TROUPE_DATA_DIR")
      ->capture_default_str();
  command->add_flag("-y,--yes", s->yes,
                    "Perform the recovery. Without this flag, the command only shows what would be lost");
  command->footer(
      "Choose the surviving node with the highest revision. Nodes without the store remain in the cluster.\n"
      "The other nodes with the store must join again.\n\n"
      "Examples:\n"
      "  troupe down\n"
      "  troupe store recover\n"
      "  troupe store recover --yes\n"
      "  troupe up");
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    if (command->count("--data-dir") == 0) s->data_dir = local_data_dir();
    return recover(*s, std::cout, std::cerr);
  };
}

} // namespace troupe::tools::backup
