#include "actors/diagnostics/simulation/restore.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/key_files.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/restored_revision.hpp"
#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "policies/api/resource.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/restoration.hpp"
#include "policies/store/interface/first_revision.hpp"
#include "storage/backup/restore.hpp"
#include "storage/backup/writer.hpp"

// The command works on real directories, so this file calls the same policies in the same order on simulated disks.
namespace troupe::actors::simulation {

namespace {

/// The contents of one shard in a backup.
struct shard_backup {
  shard_backup(std::uint32_t id, storage::mvcc::state& replica) : shard{id, replica.current()} {
    leases = unwrap(storage::backup::read_leases({shard, unwrap(replica.snapshot())}));
    for (auto& version : unwrap(keys_of(replica)))
      keys[version.key] = version;
  }

  void put(const std::string& key, std::string value) {
    const storage::mvcc::key_value created{key, shard.revision, shard.revision, 1, 0, nullptr};
    keys.try_emplace(key, created).first->second.value = storage::mvcc::make_bytes(std::move(value));
  }

  [[nodiscard]] node_list nodes() const {
    node_list out;
    for (const auto& [key, version] : keys)
      if (key.starts_with(policies::cluster::node_records_prefix))
        out.push_back(unwrap(policies::cluster::decode_node_record(*version.value)));
    return out;
  }

  /// Returns a replica whose only voter is `member`.
  [[nodiscard]] std::unique_ptr<member_disk> restore(std::uint64_t member, storage::mvcc::revision first) const {
    const auto log = std::make_shared<disk_engine>(storage::log::families().size());
    const auto state = std::make_shared<disk_engine>(storage::mvcc::state::families().size());
    const auto journal = unwrap(storage::log::open(log));
    auto target = unwrap(storage::backup::restorer::begin(*state, *journal, {member, 1, {}, first}));
    unwrap(target.add(shard));
    for (const auto& lease : leases)
      unwrap(target.add(lease));
    for (const auto& [key, version] : keys)
      unwrap(target.add(version));
    unwrap(target.finish());
    auto disk = member_disk::with(log, state);
    invariant(disk != nullptr, "a restored log and state fit together");
    return disk;
  }

  storage::backup::shard shard;
  std::vector<storage::backup::lease> leases;
  std::map<std::string, storage::mvcc::key_value> keys;
};

void restore_shard_map(shard_backup& first, const cluster::key_files& keys, std::int64_t now_seconds) {
  const auto stored = first.keys.find(std::string(policies::cluster::shard_map_key));
  if (stored == first.keys.end()) return;
  auto map = unwrap(policies::cluster::decode_shard_map(*stored->second.value));
  const auto cipher = cipher_of(keys);
  if (const auto old = map.encrypted; old && !old->key.empty() && cipher->has_secrets() && !cipher->is_newest(old->key))
    map = with_encryption(map, cipher->new_key_id(static_cast<std::uint64_t>(now_seconds)), old->types, true);
  first.put(stored->first, encode(policies::joining::restore_shards(map)));
}

/// Makes the node the only member of the control plane, in the store and in its `config`. Returns all node records.
node_list restore_node_records(shard_backup& first, cluster::cluster_config& config, const node_list& roster,
                               const cluster::key_files& keys, std::int64_t now_seconds) {
  namespace joining = policies::joining;
  auto nodes = first.nodes();
  auto lost = joining::add_newer_nodes(nodes, roster);
  policies::cluster::node_record own{.id = config.node_id,
                                     .name = config.node_name,
                                     .worker = config.worker,
                                     .address = config.node_ip,
                                     .pod_cidr = config.pod_cidr,
                                     .joined = now_seconds};
  own.placed = {config.components(), config.disabled, config.generation};
  own.keys.emplace().running = keyring_in(keys).version;
  auto members = unwrap(joining::restore_members(nodes, own, config.cluster_cidr));

  first.put(std::string(joining::last_id_key),
            std::to_string(joining::next_id(nodes, 0) - 1 + joining::ids_skipped_by_restore));
  for (const auto& node : members.nodes)
    first.put(policies::cluster::node_record_key(node.id), encode(node));
  lost.merge(members.lost);
  for (const auto& name : lost) {
    first.keys.erase(api::storage_key({"", "nodes"}, {"", name}));
    first.keys.erase(api::storage_key({"coordination.k8s.io", "leases"}, {"kube-node-lease", name}));
  }

  const auto placed = members.own.placed.value();
  config.place(placed.components);
  config.disabled = placed.disabled;
  config.generation = placed.generation;
  config.pod_cidr = members.own.pod_cidr;
  config.settings_serial = 0;
  config.flags_only = {};
  return members.nodes;
}

} // namespace

error_or<std::vector<storage::mvcc::key_value>> keys_of(storage::mvcc::state& replica) {
  const auto view = replica.snapshot();
  if (!view) return troupe::failure(view.error().text());
  std::vector<storage::mvcc::key_value> out;
  std::string position;
  const auto done = storage::backup::read_keys({{0, replica.current()}, *view}, position, [&](auto version) {
    out.push_back(std::move(version));
    return true;
  });
  if (!done) return troupe::failure(done.error().text());
  return out;
}

error_or<> restore_backup(disk_image& backup, machine& target, cluster::node_host& host, std::uint32_t random) try {
  const auto now_seconds = std::chrono::system_clock::to_time_t(host.now());
  const auto& directory = target.flags.data_dir;
  auto config = unwrap(cluster::load_instance(directory, host.disk()));
  auto keys = cluster::load_key_files(directory + "/pki", backup.files);
  if (host.disk().exists(directory + "/pki/ca.key")) {
    const auto own = cluster::load_key_files(directory + "/pki", host.disk());
    if (keyring_in(own).version.number >= keyring_in(keys).version.number) keys = own;
  }

  std::vector<shard_backup> shards;
  for (const auto id : backup.store_files->shards())
    shards.emplace_back(id, *backup.store_files->files(id)->state);
  restore_shard_map(shards.front(), keys, now_seconds);
  const auto nodes =
      restore_node_records(shards.front(), config, cluster::saved_roster(directory, host.disk()), keys, now_seconds);

  policies::cluster::fork_facts fork{.previous_restore = cluster::load_restored_revision(directory, host.disk()),
                                     .now_seconds = now_seconds,
                                     .random = random};
  for (const auto& each : shards)
    fork.newest_revision = std::max(fork.newest_revision, each.shard.revision);
  const auto first_revision = unwrap(policies::cluster::first_revision_after(fork));
  unwrap(cluster::save_restored_revision(directory, first_revision, host.disk()));

  target.store_files = std::make_unique<store_disks>(target.skips_syncs);
  for (const auto& each : shards)
    target.store_files->insert(each.shard.id, each.restore(config.node_id, first_revision));
  cluster::save_key_files(directory + "/pki", keys, host.disk());
  unwrap(host.disk().save_public(directory + "/roster.json", policies::cluster::encode(nodes)));
  unwrap(host.disk().remove(cluster::settings_file(config)));
  return cluster::save_instance(config, host);
} catch (const command_error& error) {
  return troupe::failure(error.what());
}

} // namespace troupe::actors::simulation
