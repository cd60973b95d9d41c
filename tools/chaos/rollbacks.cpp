#include "tools/chaos/rollbacks.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/diagnostics/simulation/restore.hpp"
#include "policies/cluster/join/restoration.hpp"
#include "policies/diagnostics/chaos/clones.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::tools::chaos {

namespace {

constexpr std::uint64_t rollback_poll_ms = 100;
/// Long enough for workers to find a clone by multicast.
constexpr std::uint64_t clone_watch_ms = 8'000;
constexpr std::uint64_t key_catch_up_ms = 20'000;

std::string data_file(std::string_view name) { return fmt::format("{}/{}", actors::simulation::world::data_dir, name); }

bool has_changed(actors::simulation::disk_image& copy, actors::simulation::memory_disk& current,
                 std::string_view file) {
  return copy.files.load(data_file(file)).value_or("") != current.load(data_file(file)).value_or("");
}

bool has_only_copy_of_keys(actors::simulation::world& world, std::uint64_t node) {
  const auto keys_on = [&world](std::uint64_t id) {
    return world.node_files(id).load(data_file("pki/ca.key")).value_or("");
  };
  const auto servers = world.nodes_with(policies::cluster::component::apiserver);
  const auto has_copy = [&](std::uint64_t other) { return other != node && keys_on(other) == keys_on(node); };
  return std::ranges::count(servers, node) > 0 && std::ranges::none_of(servers, has_copy);
}

/// Returns the contents of each shard. The shard that a type has just left may still have its keys, which are omitted.
std::vector<store_mirror::shard_history> shard_contents(run_context& run, std::uint64_t node) {
  constexpr std::string_view objects = "/registry/";
  std::vector<store_mirror::shard_history> out;
  policies::cluster::shard_map map;
  for (std::uint32_t shard = 0; shard < run.scenario().cluster.shards; ++shard) {
    auto& replica = *run.world().files(node, shard)->state;
    const auto keys = actors::simulation::keys_of(replica).value();
    const auto stored_map = std::ranges::find(keys, policies::cluster::shard_map_key, &storage::mvcc::key_value::key);
    if (stored_map != keys.end()) map = policies::cluster::decode_shard_map(*stored_map->value).value();
    std::vector<policies::chaos::change> contents;
    for (const auto& version : keys) {
      const auto path = version.key.starts_with(objects) ? version.key.substr(objects.size()) : "";
      if (path.empty() || shard_of(map, path.substr(0, path.find('/'))) == shard)
        contents.push_back({version.mod_revision, version.key, version.value, shard});
    }
    out.emplace_back(std::move(contents), replica.current());
  }
  return out;
}

} // namespace

std::optional<rollback_injector::server_layout> rollback_injector::settled_servers() const {
  using policies::cluster::component;
  server_layout recorded, running;
  for (const auto& record : admin_.records())
    if (record.control_plane) recorded[record.id] = record.components() & policies::cluster::trusted_components;
  for (const auto trusted : {component::store, component::apiserver})
    for (const auto node : run_.world().nodes_with(trusted))
      running[node] = running[node] | policies::cluster::component_set{trusted};
  return recorded == running ? std::optional(recorded) : std::nullopt;
}

/// A real backup waits for moves to end, and reads each shard after all acknowledged writes.
bool rollback_injector::can_back_up(std::uint64_t node) const {
  const auto* host = run_.world().at(node);
  if (!host || !host->ready() || !host->runs(policies::cluster::component::apiserver)) return false;
  for (std::uint32_t shard = 0; shard < run_.scenario().cluster.shards; ++shard) {
    const auto* files = host->files(shard);
    if (!files || !files->state || files->state->current() < run_.store().revision(shard)) return false;
  }
  return run_.store().shard_map().moves.empty();
}

/// Raft can lose a write that only this member and a minority have, and an election needs the other members.
bool rollback_injector::others_have_all_writes(std::uint64_t node) const {
  const auto& world = run_.world();
  const auto members = world.masters();
  if (members.size() < 3) return false; // One of two members is the only voter.
  for (std::uint32_t shard = 0; shard < run_.scenario().cluster.shards; ++shard) {
    const auto* own = world.files(node, shard);
    const auto has_all = [&](std::uint64_t other) {
      const auto* files = world.files(other, shard);
      return other == node || (world.at(other) && !world.at(other)->port()->paused && files && files->state &&
                               files->state->applied_index() >= own->log->last_index().value);
    };
    if (!own || !std::ranges::all_of(members, has_all)) return false;
  }
  return true;
}

void rollback_injector::take_copy(const policies::chaos::fault& f) {
  if (run_.now_ms() >= run_.begin_ms() + f.at_ms + f.for_ms) return;
  const auto servers = settled_servers();
  const bool is_possible = servers && (f.what != policies::chaos::fault_kind::restore || can_back_up(f.node));
  auto image = is_possible ? run_.world().copy_disk(f.node) : std::nullopt;
  if (!image) return run_.at(run_.now_ms() + rollback_poll_ms, [this, f] { take_copy(f); });
  const bool keeps_kubelet = std::ranges::any_of(admin_.records(), [&](const auto& record) {
    return record.worker && (record.id == f.node ? image->config.worker : !record.control_plane);
  });
  copies_.emplace(fault_id{f.what, f.node, f.at_ms}, saved_copy{std::move(*image), *servers, history_, keeps_kubelet});
}

void rollback_injector::roll_back(const policies::chaos::fault& f, const std::optional<std::string>& new_address) {
  auto& world = run_.world();
  auto taken = copies_.extract({f.what, f.node, f.at_ms});
  const auto servers = settled_servers();
  if (!taken || !servers || world.is_purged(f.node)) return;
  auto& copy = taken.mapped();
  const bool is_server = servers->contains(f.node) || copy.servers.contains(f.node);
  if (is_server && copy.servers != *servers) return;
  if (f.what == policies::chaos::fault_kind::restore) return restore(f.node, std::move(copy));
  if (is_server && copy.history != history_) return;
  // The cluster cannot recover keys whose only copy is lost.
  if (has_changed(copy.image, world.node_files(f.node), "pki/ca.key") && has_only_copy_of_keys(world, f.node)) return;
  if (is_server && servers->size() == 1) return roll_back_sole_server(f.node, std::move(copy), new_address);
  // The cluster lets a host catch up with a CA rotation only if it is a worker that was offline at that time.
  if (has_changed(copy.image, world.node_files(f.node), "pki/ca.crt")) return;
  if (copy.image.config.runs(policies::cluster::component::store) && !others_have_all_writes(f.node)) return;

  spdlog::info("chaos: rolls_back node={}", world.name(f.node));
  world.replace_disk(f.node, std::move(copy.image));
  if (new_address) world.wires().set_address(f.node, *new_address);
  world.start(f.node);
  run_.took_effect(policies::chaos::feature::disk_copies);
}

void rollback_injector::restore(std::uint64_t node, saved_copy copy) {
  auto& world = run_.world();
  if (!copy.keeps_kubelet || world.nodes_with(policies::cluster::component::kubelet).empty()) return;
  spdlog::info("chaos: restores node={}", world.name(node));
  listener_.ending(/*is_restore=*/true);
  for (const auto& [other, components] : copy.servers)
    if (other != node) world.purge(other, run_.chance().percent(50));
  if (const auto restored = world.restore(node, std::move(copy.image)); !restored)
    return run_.violated("the restore failed: " + restored.error().message());
  begin_history(node, /*is_restore=*/true);
  run_.took_effect(policies::chaos::feature::restores);
}

void rollback_injector::roll_back_sole_server(std::uint64_t node, saved_copy copy,
                                              const std::optional<std::string>& new_address) {
  auto& world = run_.world();
  spdlog::info("chaos: rolls_back node={}", world.name(node));
  listener_.ending(/*is_restore=*/false);
  world.replace_disk(node, std::move(copy.image));
  if (new_address) world.wires().set_address(node, *new_address);
  abandoned_ = run_.store().history();
  begin_history(node, /*is_restore=*/false);
  run_.took_effect(policies::chaos::feature::disk_copies);
  seen_revisions workers;
  for (const auto& record : admin_.records())
    if (record.id != node) workers[record.id] = 0;
  if (new_address) watch_clone(std::move(workers), run_.now_ms() + clone_watch_ms);
}

void rollback_injector::begin_history(std::uint64_t server, bool is_restore) {
  ++history_;
  last_server_ = server;
  run_.store() = store_mirror(shard_contents(run_, server));
  listener_.replaced(is_restore);
  run_.world().start(server);
}

bool rollback_injector::knows_address(std::uint64_t worker, std::uint64_t server) {
  auto& world = run_.world();
  const auto roster = actors::cluster::saved_roster(world.data_dir, world.node_files(worker));
  const auto record = std::ranges::find(roster, server, &policies::cluster::node_record::id);
  const auto address = world.wires().address_of(server);
  return record != roster.end() && (record->address == address || record->address_hint == address);
}

/// Workers must reject the clone until the administrator accepts it, which happens at `until_ms`.
void rollback_injector::watch_clone(seen_revisions unlinked, std::uint64_t until_ms) {
  auto& world = run_.world();
  const auto* clone = world.at(last_server_);
  for (auto& [worker, seen] : unlinked) {
    if (clone && clone->has_link_to(worker)) {
      run_.hold("clones", policies::chaos::check_followed_copy(world.name(worker), std::exchange(seen, 0), abandoned_,
                                                               run_.store().history()));
    } else {
      // At a known address, an older store is the administrator's decision.
      const auto saved = world.node_files(worker).load(data_file("roster.json.revision")).value_or("");
      seen = knows_address(worker, last_server_) ? 0 : text::parse_integer<std::int64_t>(saved).value_or(0);
    }
  }
  if (run_.now_ms() >= until_ms) return readdress_workers();
  admin_.resume_after(rollback_poll_ms, [=, this, history = history_] {
    if (history == history_ && history != accepted_history_) watch_clone(unlinked, until_ms);
  });
}

/// Runs `troupe node readdress` on the stopped worker.
void rollback_injector::readdress(std::uint64_t worker, std::uint64_t server) {
  auto& world = run_.world();
  const auto assignment = world.name(server) + "=" + world.wires().address_of(server);
  spdlog::info("chaos: readdresses node={} server={}", world.name(worker), assignment);
  world.crash(worker, false);
  auto& disk = world.node_files(worker);
  const auto saved =
      policies::joining::with_addresses(actors::cluster::saved_roster(world.data_dir, disk), {assignment})
          .and_then([&](const auto& nodes) {
            return disk.save_public(data_file("roster.json"), policies::cluster::encode(nodes));
          });
  if (!saved) run_.violated(fmt::format("cannot readdress {}: {}", world.name(worker), saved.error().message()));
  world.start(worker);
}

/// Workers reject an older store at an unknown address, and ignore the announcements of a restored cluster.
void rollback_injector::readdress_workers() {
  accepted_history_ = history_;
  for (const auto& record : admin_.records())
    if (!record.control_plane && !knows_address(record.id, last_server_)) readdress(record.id, last_server_);
}

/// A worker that has missed a CA rotation requests the new CA only at the addresses in its roster. It cannot link to a
/// server at another address, so it never learns that one.
void rollback_injector::readdress_deferred_workers() {
  const auto servers = run_.world().nodes_with(policies::cluster::component::apiserver);
  for (const auto& record : admin_.records()) {
    const bool is_behind = record.keys && record.keys->deferred;
    if (is_behind && std::ranges::none_of(servers, [&](auto server) { return knows_address(record.id, server); }))
      readdress(record.id, servers.front());
  }
  run_.at(run_.now_ms() + key_catch_up_ms, [this] { readdress_deferred_workers(); });
}

void rollback_injector::recover_workers() {
  if (last_server_ != 0) readdress_workers();
  if (run_.load().rotations.every_ms > 0)
    run_.at(run_.now_ms() + key_catch_up_ms, [this] { readdress_deferred_workers(); });
}

} // namespace troupe::tools::chaos
