#include "tools/backup/restore_cluster.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/key_files.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/pki_check.hpp"
#include "actors/cluster/lifecycle/restored_revision.hpp"
#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/machine.hpp"
#include "actors/process/restored_store.hpp"
#include "actors/process/saved_store.hpp"
#include "actors/framework/base/chance.hpp"
#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/resource.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include "policies/cluster/file_repair.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/store/interface/first_revision.hpp"
#include "policies/text/encoding.hpp"
#include "tools/backup/backup_file.hpp"
#include "tools/backup/snapshot.hpp"
#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <fmt/ranges.h>
#include <map>

namespace troupe::tools::backup {

using actors::cluster::data_dir_lock, actors::cluster::is_from_newer_release, actors::cluster::key_files,
    actors::cluster::load_instance, actors::cluster::load_key_files, actors::cluster::local_host,
    actors::cluster::move_stores, actors::cluster::port_is_free, actors::cluster::remains_of_node,
    actors::cluster::save_key_files, actors::cluster::set_stores_aside, actors::cluster::stores_in;

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
namespace joining = policies::joining;
using actors::cluster::cluster_config, actors::cluster::restored_store;

/// With --replace, the backup also replaces a damaged cluster.json.
bool keeps_node(const snapshot_settings& s) {
  if (!fs::exists(fs::path(s.data_dir) / "cluster.json")) return false;
  if (!s.replace || is_from_newer_release(s.data_dir)) return true;
  return load_instance(s.data_dir) &&
         policies::cluster::passes_checksum(certificates::load(s.data_dir + "/cluster.json").value_or(""));
}

bool has_usable_keys(const fs::path& directory) try {
  const auto found = load_key_files(directory);
  const actors::cluster::pki_check check({directory.parent_path(), certificates::local_disk()}, local_host().now());
  return cipher_of(found) && check.is_authority_intact() && check.damaged_shared_keys().empty();
} catch (const command_error&) {
  return false;
}

std::uint64_t last_skipped_id(const std::vector<policies::cluster::node_record>& nodes, std::uint64_t last) {
  return joining::next_id(nodes, last) - 1 + joining::ids_skipped_by_restore;
}

/// Returns the nodes that the directory knew last. If its roster is lost, newer workers are readmitted on request.
std::vector<policies::cluster::node_record> last_known_nodes(const snapshot_settings& s) {
  if (!keeps_node(s)) return {};
  const auto roster = certificates::load(fs::path(s.data_dir) / "roster.json").value_or("");
  return policies::cluster::decode_nodes(roster).value_or(std::vector<policies::cluster::node_record>());
}

/// Returns the name of the node that ran in the directory, from its certificate or its scheduled backups, if any.
std::string former_node_name(const snapshot_settings& s, const cluster_facts& known) {
  auto name = remains_of_node(s.data_dir).node_name;
  const fs::path directory = s.data_dir;
  // Without a kubeconfig, the backups may have been copied to a new host.
  if (!name.empty() || !fs::exists(directory / "kubeconfig")) return name;
  const policies::cluster::backup_names names(known.identity.settings.id);
  std::error_code no_backups;
  for (const auto& entry : fs::directory_iterator(directory / actors::cluster::scheduled_backups_name, no_backups)) {
    const auto saved = names.parse(entry.path().filename().string());
    if (!saved || std::ranges::count(known.nodes, saved->source, &policies::cluster::node_record::name) == 0) continue;
    if (!name.empty() && name != saved->source) return {};
    name = saved->source;
  }
  return name;
}

/// The node that will run the cluster: that of the directory, or the first one of a new directory.
cluster_config node_for(const snapshot_settings& s, const cluster_facts& known) {
  auto& c = known.identity;
  if (keeps_node(s)) {
    auto existing = unwrap(load_instance(s.data_dir));
    if (existing.cluster_id != c.settings.id)
      throw command_error(fmt::format("{} belongs to another cluster ({}, but the backup is from {}): restore into a "
                                      "new directory", s.data_dir, existing.cluster_id, c.settings.id));
    if (!existing.control_plane)
      throw command_error(fmt::format("{} belongs to a worker: restore into a new directory", s.data_dir));
    if (!s.node_name.empty() && s.node_name != existing.node_name)
      throw command_error(fmt::format("{} belongs to node {}, which cannot be renamed: remove --node-name", s.data_dir,
                                      existing.node_name));
    return existing;
  }
  cluster_config node;
  node.data_dir = s.data_dir;
  node.node_name = s.node_name.empty() ? former_node_name(s, known) : s.node_name;
  node = unwrap(prepare_node(std::move(node), local_host()));
  node.node_id = joining::restored_id(known.nodes, last_skipped_id(known.nodes, known.last_id), node.node_name);
  // A node that replaces a dedicated control-plane host must not start to run pods.
  for (const auto& former : known.nodes)
    if (former.id == node.node_id && former.placed) node.place(former.components());
  node.cluster_id = c.settings.id;
  node.cluster_cidr = c.settings.cluster_cidr;
  node.service_cidr = c.settings.service_cidr;
  node.dns_address = c.settings.dns_address;
  node.domain = c.settings.domain;
  node.network = c.settings.network;
  node.pod_cidr = {};
  unwrap(choose_node_addresses(node, {}, local_host()));
  if (!port_is_free(node.link_address, node.link_port)) node.link_port = 0;
  return node;
}

/// Returns the keys that the node will use: the newest among its own, those of --pki and those of the backup. Later
/// keys can decrypt everything that earlier ones can.
key_files keys_for(const snapshot_settings& s, const cluster_facts& known) {
  const auto& c = known.identity;
  const key_files saved{c.authority, c.authority_key, c.service_account_key};
  const auto own = fs::path(s.data_dir) / "pki";
  const auto from = fs::exists(own / "ca.key") && (!s.replace || has_usable_keys(own)) ? own : fs::path(s.pki);
  if (from.empty()) {
    if (c.has_keys()) return saved;
    throw command_error("the backup was saved without the cluster's keys: pass a copy of an API server host's pki "
                        "directory with --pki");
  }
  auto found = load_key_files(from);
  const auto& encrypted = known.shards.encrypted;
  const bool needs_secret = encrypted && encrypted->needs_keyring && !encrypted->key.empty();
  const bool has_secret = needs_secret && cipher_of(found)->is_independent(encrypted->key);
  // The CA may have been rotated since the backup. A shared secret or the cluster ID then identifies the cluster.
  const bool is_same_cluster = has_secret || policies::trust::bundles_overlap(found.authority, c.authority) ||
                               (from == own && keeps_node(s) &&
                                unwrap(load_instance(s.data_dir)).cluster_id == c.settings.id);
  if (!is_same_cluster)
    throw command_error(fmt::format("the CA in {} does not match the cluster in the backup", from.string()));
  const bool lacks_secret = needs_secret && !has_secret;
  if (c.has_keys() && (lacks_secret || keyring_in(saved).version.number > keyring_in(found).version.number))
    return saved;
  if (lacks_secret)
    throw command_error(fmt::format("the keys in {} cannot decrypt the backup, because the encryption key was rotated "
                                    "after they were copied: use a newer copy", from.string()));
  return found;
}

/// New values must not be encrypted with a secret that was replaced after the backup.
policies::cluster::shard_map with_newest_secret(policies::cluster::shard_map map, const key_files& keys,
                                                std::int64_t now_seconds) {
  if (!map.encrypted || map.encrypted->key.empty()) return map;
  const auto cipher = cipher_of(keys);
  if (!cipher->has_secrets() || cipher->is_newest(map.encrypted->key)) return map;
  const auto types = map.encrypted->types;
  return with_encryption(std::move(map), cipher->new_key_id(static_cast<std::uint64_t>(now_seconds)), types, true);
}

void write_beside_store(const cluster_config& c, const key_files& keys, const joining::restored_members& members) {
  auto folder = fs::path(c.data_dir) / "pki";
  std::error_code error;
  fs::create_directories(folder, error);
  if (error) throw command_error(fmt::format("cannot create {}: {}", folder.string(), error.message()));
  // The replaced store may need a newer secret than the backup has.
  if (const auto former = certificates::load(folder / "ca.key"); former && !has_usable_keys(folder))
    unwrap(certificates::save_private(folder / "ca.key.replaced", *former));
  save_key_files(folder, keys);
  // With this roster, former members that still run are rejected from the start.
  unwrap(certificates::save_public(fs::path(c.data_dir) / "roster.json", policies::cluster::encode(members.nodes)));
  // The node then waits for the backup's settings before it serves.
  unwrap(certificates::local_disk().remove(settings_file(c)));
  unwrap(save_instance(c, local_host()));
}

/// Changes keys on their way, so that the cluster begins with those members.
class editor {
public:
  editor(const joining::restored_members& members, const policies::cluster::shard_map& shards, bool one_shard,
         std::uint64_t last_id, const policies::cluster::backup_lineage& lineage) {
    records_[std::string(policies::cluster::backup_lineage_key)] = lineage.encode();
    records_[std::string(joining::last_id_key)] = std::to_string(last_id);
    // What is encrypted stays so: the node has the keys of the cluster.
    if (!one_shard) shard_map_ = encode(joining::restore_shards(shards));
    else if (shards.encrypted)
      shard_map_ = encode(policies::cluster::shard_map{.changes = shards.changes + 1, .encrypted = shards.encrypted});
    else gone_.insert(std::string(policies::cluster::shard_map_key));
    for (auto& n : members.nodes) records_[policies::cluster::node_record_key(n.id)] = encode(n);
    for (auto& name : members.lost) {
      gone_.insert(api::storage_key({"", "nodes"}, {"", name}));
      gone_.insert(api::storage_key({"coordination.k8s.io", "leases"}, {"kube-node-lease", name}));
    }
  }
  bool operator()(storage::mvcc::key_value& kv) {
    if (gone_.contains(kv.key)) return false;
    if (kv.key == policies::cluster::shard_map_key) kv.value = storage::mvcc::make_bytes(shard_map_);
    if (auto record = records_.find(kv.key); record != records_.end()) {
      kv.value = storage::mvcc::make_bytes(record->second);
      records_.erase(record);
    }
    return true;
  }
  /// Records that the backup does not have.
  [[nodiscard]] std::vector<storage::mvcc::key_value> missing(storage::mvcc::revision at) const {
    std::vector<storage::mvcc::key_value> out;
    for (auto& [key, value] : records_) out.push_back({key, at, at, 1, 0, storage::mvcc::make_bytes(value)});
    return out;
  }

private:
  std::string shard_map_;
  std::map<std::string, std::string> records_; ///< not seen yet
  std::set<std::string> gone_;
};

/// Returns the revision at which all shards start, or 0 if --revisions-ahead decides.
storage::mvcc::revision first_revision_for(const snapshot_settings& s, const cluster_facts& known,
                                           std::int64_t now_seconds) {
  if (s.revisions_ahead > 0) return 0;
  const auto previous = actors::cluster::load_restored_revision(s.data_dir, certificates::local_disk());
  return unwrap(policies::cluster::first_revision_after({.newest_revision = known.newest_revision,
                                                         .previous_restore = previous,
                                                         .now_seconds = now_seconds,
                                                         .random = actors::system_chance()}));
}

/// Creates "store", "store-1" and so on in `folder`, and returns their number.
std::size_t create_stores(const snapshot_settings& s, const fs::path& folder, std::uint64_t member,
                          const policies::cluster::shard_map& shards, editor edit,
                          storage::mvcc::revision first_revision) {
  storage::backup::reader from(unwrap(read_from(s.file)));
  unwrap(from.open());
  const storage::backup::restore_config config{member, s.revisions_ahead, std::ref(edit), first_revision};
  std::vector<std::unique_ptr<restored_store>> stores;
  restored_store* to = nullptr; ///< of the shard that is being read
  storage::mvcc::revision first = 1; ///< of shard 0
  key_progress line("restored");
  while (auto entry = unwrap(from.next())) {
    line.one_more();
    if (auto* shard = std::get_if<storage::backup::shard>(&*entry)) {
      auto* known = shards.find(shard->id);
      to = stores.empty() ? nullptr : stores.front().get();
      if (!to || !(s.one_shard || (known && known->in_memory))) {
        const auto name = shard->id == 0 ? "store" : fmt::format("store-{}", shard->id);
        to = stores.emplace_back(unwrap(restored_store::create(folder / name, config))).get();
        if (shard->id == 0) first = shard->revision;
      }
    }
    unwrap(to->add(std::move(*entry)));
  }
  if (stores.empty()) throw command_error("the backup contains no shards");
  for (auto& kv : edit.missing(first)) unwrap(stores.front()->add(std::move(kv)));
  for (auto& store : stores) unwrap(store->complete());
  return stores.size();
}

/// A folder that goes with the object unless it is kept.
struct passing_folder {
  fs::path path;
  bool kept = false;
  explicit passing_folder(fs::path p, bool keep = false) : path(std::move(p)), kept(keep) {}
  ~passing_folder() {
    if (!kept) (void)net::owned::directory(path.has_filename() ? path : path.parent_path()).remove_self();
  }
  passing_folder(const passing_folder&) = delete;
  passing_folder& operator=(const passing_folder&) = delete;
};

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
             r.node.founder ? "up" : "node", text::shell_word(r.node.data_dir));
  fmt::print(out, "\nThe restored cluster starts the backup lineage {}.\n"
                  "It reads the backups of its source, but never deletes them.\n", r.lineage.id);
  if (!r.put_aside.empty()) fmt::print(out, "\nThe previous store was moved to {}\n", r.put_aside);
  if (auto& former = r.members.former; !former.empty())
    fmt::print(out, "\nNo longer members, because their data differs from the backup: {}\nOn each of them, run "
                    "'troupe node reset', which keeps its volumes, and then the join command that it prints.\n"
                    "Create the token with 'troupe token create --roles control-plane,worker'.\n",
               fmt::join(former, ", "));
}

} // namespace

error_or<restored_cluster> restore_cluster(const snapshot_settings& s, const cluster_facts& known,
                                           std::int64_t now_seconds) try {
  if (!stores_in(s.data_dir).empty() && !s.replace)
    throw command_error(
        fmt::format("{} already contains a store: restore into a new directory, or move the store aside with --replace",
                    s.data_dir));
  const auto keys = keys_for(s, known);
  restored_cluster out;
  passing_folder whole(s.data_dir, fs::exists(s.data_dir));
  auto nodes = known.nodes;
  auto replaced = joining::add_newer_nodes(nodes, last_known_nodes(s));
  out.node = node_for(s, known);
  const auto lock = unwrap(data_dir_lock::take(out.node.data_dir));
  policies::cluster::node_record own{.id = out.node.node_id, .name = out.node.node_name, .worker = out.node.worker,
                                     .address = out.node.node_ip, .pod_cidr = out.node.pod_cidr,
                                     .joined = now_seconds};
  own.placed = policies::cluster::placement{out.node.components(), out.node.disabled, out.node.generation};
  own.keys.emplace().running = keyring_in(keys).version;
  out.members = unwrap(joining::restore_members(nodes, std::move(own), known.identity.settings.cluster_cidr));
  out.members.lost.merge(replaced);
  out.node.settings_serial = 0;
  out.node.flags_only = {};
  out.node.pod_cidr = out.members.own.pod_cidr;
  if (const auto& placed = out.members.own.placed) {
    out.node.place(placed->components);
    out.node.disabled = placed->disabled;
    out.node.generation = placed->generation;
  }
  fs::path folder = out.node.data_dir;
  passing_folder made(folder / "restoring");
  (void)net::owned::directory(folder).remove("restoring"); // A restore that was killed may have left it.
  out.lineage = known.lineage.child(actors::system_chance(), known.taken);
  editor edit(out.members, with_newest_secret(known.shards, keys, now_seconds), s.one_shard,
              last_skipped_id(nodes, known.last_id), out.lineage);
  const auto first_revision = first_revision_for(s, known, now_seconds);
  out.shards = create_stores(s, made.path, out.node.node_id, known.shards, std::move(edit), first_revision);
  if (first_revision > 0)
    unwrap(actors::cluster::save_restored_revision(folder, first_revision, certificates::local_disk()));
  // The old store goes first, so that it never starts with the backup's roster and keys.
  out.put_aside = set_stores_aside(folder, now_seconds);
  write_beside_store(out.node, keys, out.members);
  move_stores(made.path, folder);
  end_initialization(folder, local_host());
  whole.kept = true;
  return out;
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

int restore_snapshot(const snapshot_settings& s, std::int64_t now_seconds, std::ostream& out, std::ostream& err) try {
  cluster_facts known;
  std::string unreadable;
  auto found = verify(s.file, [&](const storage::backup::entry& e) {
    if (const auto* shard = std::get_if<storage::backup::shard>(&e))
      known.newest_revision = std::max(known.newest_revision, shard->revision);
    auto* kv = std::get_if<storage::mvcc::key_value>(&e);
    if (kv && kv->key.starts_with(policies::cluster::node_records_prefix)) {
      auto record = policies::cluster::decode_node_record(*kv->value);
      if (record) known.nodes.push_back(std::move(*record));
      else unreadable = record.error().message();
    } else if (kv && kv->key == policies::cluster::shard_map_key) {
      auto map = policies::cluster::decode_shard_map(*kv->value);
      if (map) known.shards = std::move(*map);
      else unreadable = map.error().message();
    } else if (kv && kv->key == policies::cluster::backup_lineage_key) {
      auto lineage = policies::cluster::backup_lineage::decode(*kv->value);
      if (lineage) known.lineage = std::move(*lineage);
      else unreadable = lineage.error().message();
    } else if (kv && kv->key == policies::joining::last_id_key) {
      auto& text = *kv->value;
      std::from_chars(text.data(), text.data() + text.size(), known.last_id);
    }
  });
  if (!found) return fail(err, found.error().message());
  if (found->head.about.empty()) return restore_store(s, *found, out, err);
  auto identity = policies::joining::decode_cluster_identity(found->head.about);
  if (!identity) return fail(err, fmt::format("{}: {}", s.file, identity.error()));
  if (!unreadable.empty()) return fail(err, fmt::format("{}: {}", s.file, unreadable));
  known.identity = std::move(*identity);
  known.taken = api::time_point(std::chrono::seconds(found->head.taken_seconds));
  tell(unwrap(restore_cluster(s, known, now_seconds)), *found, out);
  return 0;
} catch (const command_error& error) {
  return fail(err, error.what());
}

namespace {

error_or<storage::mvcc::revision> fill_store(storage::backup::reader& from, const std::string& target,
                                             const storage::backup::restore_config& config) {
  auto to = actors::cluster::restored_store::create(target, config);
  if (!to) return tl::unexpected(to.error());
  if (auto head = from.open(); !head) return tl::make_unexpected(head.error().text());
  for (;;) {
    auto e = from.next();
    if (!e) return tl::make_unexpected(e.error().text());
    if (!*e) return (*to)->complete();
    if (auto ok = (*to)->add(std::move(**e)); !ok) return tl::unexpected(ok.error());
  }
}

} // namespace

error_or<storage::mvcc::revision> restore_directory(storage::backup::reader& from, const std::string& target,
                                                    const storage::backup::restore_config& config) {
  std::error_code error;
  bool existed = fs::exists(target, error);
  if (existed && !fs::is_empty(target, error))
    return failure(fmt::format("{} is not empty: restore the snapshot into a new directory", target));
  auto done = fill_store(from, target, config);
  if (done) return done;
  for (auto& entry : fs::directory_iterator(target, error))
    (void)net::owned::directory(target).remove(entry.path().filename().string());
  if (!existed) fs::remove(target, error);
  return done;
}

} // namespace troupe::tools::backup
