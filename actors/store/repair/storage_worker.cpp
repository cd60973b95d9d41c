#include "actors/store/repair/storage_worker.hpp"
#include "actors/framework/base/inspect.hpp"
#include "storage/raft/membership.hpp"

namespace troupe::actors::store {

namespace {

namespace engine = storage::engine;
namespace raft = storage::raft;

engine::result<void> open_replica(replica_storage& disk, const store_config& config, const storage_request& request,
                                  storage_response& out) {
  const auto opened = disk.open(config, request.kind == storage_request::action::create);
  if (!opened) return tl::unexpected(opened.error());
  out.files = *opened;
  if (!out.files || (!request.read_members && out.files->identity.member == 0)) return {};
  const auto identity = out.files->identity;
  const auto members = storage::log::newest_members(*out.files->log);
  if (!members) return tl::unexpected(members.error());
  const auto last = out.files->log->last_index().value;
  if (last == 0 || last < identity.admitted) return {};
  out.sole_voter = members->voters.size() == 1 && !members->joint() &&
                   policies::cluster::node_of(members->voters.front().value) == config.self;
  // An older release ignores the identity, and may have run these files under the node's ID.
  if (identity.member != 0 && !raft::is_member(*members, {identity.member}) && raft::is_member(*members, {config.self}))
    return disk.reset_identity();
  return {};
}

/// The first pass may have begun before the damage, so it takes two.
engine::result<void> scrub_everything(replica_storage& disk) {
  for (int passes = 0; passes < 2;) {
    const auto step = disk.scrub();
    if (!step) return tl::unexpected(step.error());
    if (step->finished) ++passes;
  }
  return {};
}

engine::result<void> run_storage_request(replica_storage& disk, const store_config& config,
                                         const storage_request& request, storage_response& out) {
  using action = storage_request::action;
  switch (request.kind) {
  case action::open:
  case action::create:
    return open_replica(disk, config, request, out);
  case action::check:
    return disk.check();
  case action::scrub:
    return disk.check().and_then([&] { return disk.scrub(); }).map([&](scrub_progress step) { out.progress = step; });
  case action::scrub_all:
    return disk.check().and_then([&] { return scrub_everything(disk); });
  case action::close:
    if (disk.close()) return {};
    return engine::failure(engine::error{engine::errc::locked, "a backup or snapshot still reads the files"});
  case action::replace:
    return disk.replace(config, request.identity);
  case action::reset_identity:
    return disk.reset_identity();
  }
  return {};
}

} // namespace

storage_worker_actor::behavior_type storage_worker(stateful<storage_worker_state, storage_worker_actor::base>* self,
                                                   const std::shared_ptr<replica_storage>& disk,
                                                   const store_config& config) {
  self->set_exit_handler([self, disk, shard = config.shard](caf::exit_msg& exit) {
    if (shard != 0) disk->release(); // Shard 0 stays open as long as the process runs.
    self->quit(std::move(exit.reason));
  });
  tell_state(self, [shard = config.shard] { return api::json::object{{"shard", shard}}; });
  return {[disk, config](run_atom, const storage_request& request) {
    storage_response out;
    if (const auto ok = run_storage_request(*disk, config, request, out); !ok) out = {.error = ok.error()};
    return out;
  }};
}

} // namespace troupe::actors::store
