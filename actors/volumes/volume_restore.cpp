#include "policies/volumes/volume_restore.hpp"
#include "actors/volumes/node_session.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/stored_records.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/volumes/move_group.hpp"
#include "policies/volumes/unrestored_backups.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

/// What the restores of one command share.
struct restore_command {
  const volume_operation& operation;
  const volume_destination& source;
  command_report& report;
  backup_list& restored;
};

/// One PVC to restore.
struct restore_order {
  backup_entry backup{};        ///< Has only the PVC if there is no backup
  std::string target{};         ///< The name of the PVC that gets the data
  std::string requested_node{}; ///< If it is empty, the volume stays on its node.
  bool overwrite = false;
  bool is_chosen = false;     ///< The user has named the backup.
  bool replaces_node = false; ///< `requested_node` replaces a removed node for all of its volumes.
  bool is_optional = false;   ///< The PVC is excluded and has no backup, so its loss is only a warning.
};

/// Where the data of a volume is after the first phase.
struct staged_restore {
  std::string node{};
  bool reuses_data = false;    ///< `node` still had the volume's directory, so nothing was extracted.
  api::object_ptr relocated{}; ///< The volume, if it must still change its node
};

/// Restores one backup in two phases. The data is in place before a PersistentVolume points to it, so no pod sees an
/// empty directory.
class volume_restorer : restore_command, restore_order {
public:
  volume_restorer(const restore_command& command, restore_order order)
      : restore_command(command), restore_order(std::move(order)) {}

  [[nodiscard]] std::string claim_text() const { return backup.claim.text(); }
  using restore_order::is_optional;
  /// Restores the data. A volume that changes its node keeps the former one until `finish`.
  task<staged_restore> stage() const;
  /// Whether the former node of a volume that is to be relocated has joined again with its data
  task<bool> has_node_returned(staged_restore staged) const;
  task<> finish(staged_restore staged, bool has_returned) const;

private:
  task<staged_restore> into_bound_claim(api::object_ptr claim, api::object_ptr volume) const;
  task<staged_restore> into_new_volume(api::object_ptr claim) const;
  task<> discard_copy(api::object_ptr claim) const;
  task<bool> can_reuse_directory(std::string handle, std::string expected_node) const;
  task<bool> can_reuse_former_volume(const index_record& saved) const;
  task<> extract(api::object_ptr volume, std::string node) const;
  task<> run_job(node_session& session, api::object_ptr volume) const;
  task<> change_node(api::object_ptr volume, std::string node) const;
  task<> delete_stranded_pods(api::object_ptr volume) const;
  task<api::object_ptr> find_node(std::string node) const;
  task<api::object_ptr> find_class(std::string name) const;
  task<> wait_until_bound(std::string volume) const;
  void require_backup() const;
};

void volume_restorer::require_backup() const {
  if (backup.id.empty())
    throw command_error(fmt::format("{} has no backup of {} in this cluster's lineage; see 'troupe backup list', "
                                    "or delete and recreate the PVC to get an empty volume",
                                    source.store->location(), backup.claim.text()));
}

task<> volume_restorer::run_job(node_session& session, api::object_ptr volume) const {
  volume_repository repository(source, backup, policies::cluster::job_target_of(*volume));
  std::string failure;
  try {
    const auto results = co_await repository.restore(session, backup, overwrite);
    if (results.has_stale_mount.value_or(false))
      report.warnings.emplace_back(
          fmt::format("a pod still uses the former directory of {}/{}; delete the pod", backup.claim.ns, target));
    co_await attempt_step(report, backup.claim.text(), forget_unrecorded_damage(operation, *source.store, backup));
    co_return;
  } catch (const unreadable_backup& error) {
    failure = error.what();
  }
  if (!repository.recording_error().empty())
    report.errors.push_back(fmt::format("{}: {}", backup.claim.text(), repository.recording_error()));
  throw command_error(
      fmt::format("{}; if backup {} is damaged, an older one may work with --backup", failure, backup.id));
}

task<> volume_restorer::extract(api::object_ptr volume, std::string node) const {
  require_backup();
  const auto saved = source.record_of(backup).value_or(index_record());
  for (const auto& each : backup_caveats(backup, saved, source.index({backup.claim.ns, ""})))
    report.warnings.emplace_back(each);
  node_session session(operation, *source.store, node,
                       {policies::cluster::job_class::restore, backup.claim.ns, {target, backup.claim.name}});
  co_await session.hold([&] { return run_job(session, volume); });
}

/// A restored cluster does not know of later moves and PVCs, so a node may have newer data than any backup.
task<bool> volume_restorer::can_reuse_directory(std::string handle, std::string expected_node) const {
  if (is_chosen || target != backup.claim.name) co_return false;
  const auto nodes = co_await list_table(operation.api_client(), nodes_path, "");
  const policies::cluster::measure_request request{{handle}};
  std::map<std::string, directory_sizes> sizes;
  std::vector<task<>> searches;
  for (const auto& each : nodes) {
    const std::string name(each->name());
    searches.push_back(measure_on_node(operation, name, request, sizes[name]));
  }
  co_await when_all(std::move(searches));
  std::vector<std::string> holders;
  for (const auto& [name, found] : sizes)
    if (found.at(handle).is_present()) holders.push_back(name);
  // The volume is not lost if its own node has the directory, or may have it.
  if (sizes.contains(expected_node) && !sizes[expected_node].at(handle).is_missing()) co_return false;
  for (const auto& [name, found] : sizes)
    if (const auto& size = found.at(handle); size.is_unknown())
      report.warnings.emplace_back(
          fmt::format("could not look for newer data of {} on node {}: {}", backup.claim.text(), name, size.error));
  if (overwrite) std::erase(holders, requested_node);
  using policies::cluster::node_choice;
  const auto choice = replaces_node ? node_choice::for_all_claims : node_choice::for_one_claim;
  const auto existing = unwrap(choose_existing_data(backup, holders, requested_node, choice));
  if (!existing.warning.empty()) report.warnings.emplace_back(existing.warning);
  co_return existing.is_reused;
}

task<bool> volume_restorer::can_reuse_former_volume(const index_record& saved) const {
  const std::string name(saved.volume_name());
  if (name.empty() || target != backup.claim.name) co_return false;
  const auto former = co_await operation.find(volumes_path, "", name);
  const std::string handle(saved.handle.empty() ? name : saved.handle);
  if (!former) co_return co_await can_reuse_directory(handle, "");
  if (policies::cluster::must_have_directory(*former) &&
      corev1::persistent_volume(*former).spec().persistent_volume_reclaim_policy() == "Retain")
    report.warnings.emplace_back(fmt::format("the retained PersistentVolume {} on node {} may have newer data of {}",
                                             name, policies::volumes::node_of(*former), backup.claim.text()));
  co_return false;
}

task<api::object_ptr> volume_restorer::find_class(std::string name) const {
  api::object_ptr type;
  if (!name.empty()) type = co_await operation.find(classes_path, "", name);
  if (!type || !policies::volumes::can_have_local_volumes(*type))
    throw command_error(
        fmt::format("\"{}\" is not a StorageClass of local volumes; create the PVC with one first", name));
  co_return type;
}

task<api::object_ptr> volume_restorer::find_node(std::string node) const {
  auto found = co_await operation.find(nodes_path, "", node);
  if (!found) throw command_error(fmt::format("node {} does not exist; join it, or choose one with --node", node));
  co_return found;
}

/// A removed node can join again during a long restore. Its data is then newer, and its pods are writing to it.
task<bool> volume_restorer::has_node_returned(staged_restore staged) const {
  const auto& volume = staged.relocated;
  if (!volume || staged.reuses_data) co_return false;
  const std::string former(policies::volumes::node_of(*volume)), handle(policies::volumes::handle_of(*volume));
  const auto rejoined = co_await operation.find(nodes_path, "", former);
  if (!rejoined) co_return false;
  const policies::cluster::measure_request request{{handle}};
  directory_sizes sizes;
  co_await measure_on_node(operation, former, request, sizes);
  co_return !sizes.at(handle).is_missing();
}

/// Deletes the volume's pods on its former node. If that node returns, they would not be replaced.
task<> volume_restorer::delete_stranded_pods(api::object_ptr volume) const {
  policies::cluster::move_group group;
  group.volumes.push_back(volume);
  const auto pods = co_await list_table(operation.api_client(), pods_path, backup.claim.ns);
  for (const auto& pod : pods) {
    if (corev1::pod(*pod).spec().node_name() != policies::volumes::node_of(*volume) || !group.is_used_by(*pod))
      continue;
    api::json::object options;
    api::ensure_object(options, {"preconditions"})["uid"] = pod->uid();
    const auto call = apiserver::remove(apiserver::admin(), pods_path, pod->key(), std::move(options));
    const auto reply = co_await operation.api_client().execute(call);
    if (!reply->ok() && reply->code != 404 && reply->code != 409)
      report.errors.emplace_back(
          fmt::format("delete pod {} on the volume's former node: {}", pod->key().text(), reply->message()));
  }
}

/// A PVC that keeps its name stays after a failure, because its pods would otherwise get an empty volume.
task<> volume_restorer::discard_copy(api::object_ptr claim) const {
  api::json::object options;
  api::ensure_object(options, {"preconditions"})["uid"] = claim->uid();
  const auto call = apiserver::remove(apiserver::admin(), claims_path, claim->key(), std::move(options));
  const auto reply = co_await operation.api_client().execute(call);
  if (!reply->ok() && reply->code != 404 && reply->code != 409)
    spdlog::warn("volume_backup: copy_not_deleted pvc={} error={:?}", claim->key().text(), reply->message());
}

task<staged_restore> volume_restorer::into_bound_claim(api::object_ptr claim, api::object_ptr volume) const {
  if (!policies::volumes::is_local(*volume) || !policies::volumes::belongs_to(*volume, *claim))
    throw command_error("the PVC has no local volume; delete it, or use --to NAME to restore into a new PVC");
  const std::string former(policies::volumes::node_of(*volume));
  staged_restore out{.node = requested_node.empty() ? former : requested_node};
  out.reuses_data = co_await can_reuse_directory(std::string(policies::volumes::handle_of(*volume)), former);
  if (out.node != former) out.relocated = volume;
  // In a restored cluster, a decided move can be waiting for the data.
  if (const auto move = policies::volumes::move_of(*volume); move && (!move->decided() || out.relocated))
    throw command_error("the volume is moving; wait, or use --to NAME");
  co_await find_node(out.node);
  bool is_in_use = false;
  if (replaces_node) {
    is_in_use = co_await has_node_returned(out);
  } else if (out.relocated && !out.reuses_data) {
    const auto former_node = co_await operation.find(nodes_path, "", former);
    is_in_use = former_node != nullptr;
  }
  if (is_in_use)
    throw command_error(fmt::format("the volume is on node {0}; use --to NAME for a copy, 'troupe volume move' to move "
                                    "it, or 'troupe node remove {0}' if that node is lost",
                                    former));
  if (!out.reuses_data) co_await extract(volume, out.node);
  co_return out;
}

task<> volume_restorer::change_node(api::object_ptr volume, std::string node) const {
  const std::string former(policies::volumes::node_of(*volume));
  const auto destination = co_await find_node(node);
  auto body = volume->body();
  policies::volumes::set_node(body, *destination);
  const auto reply = co_await operation.api_client().resource(volumes_path).update(std::move(body));
  if (!reply->ok())
    throw command_error(fmt::format("update the volume: {}; repeat the command with --overwrite", reply->message()));
  co_await delete_stranded_pods(volume);
  const auto former_node = co_await operation.find(nodes_path, "", former);
  if (!former_node)
    report.warnings.emplace_back(
        fmt::format("if the disk of {} still works, its directory {} may have newer data of {}; "
                    "nothing uses or deletes that directory",
                    former, volume->name(), backup.claim.text()));
}

task<> volume_restorer::wait_until_bound(std::string volume) const {
  for (int attempt = 0; attempt < 600; ++attempt) {
    const auto claim = co_await operation.find(claims_path, backup.claim.ns, target);
    if (!claim) break;
    if (policies::volumes::is_bound(*claim)) {
      if (corev1::persistent_volume_claim(*claim).spec().volume_name() == volume) co_return;
      throw command_error("the PVC got another volume meanwhile; stop its pods, and repeat with --overwrite");
    }
    co_await wait_for(*operation.core, std::chrono::milliseconds(100));
  }
  throw command_error(fmt::format("the data is in the PersistentVolume {}, but the PVC did not bind to it", volume));
}

task<staged_restore> volume_restorer::into_new_volume(api::object_ptr claim) const {
  require_backup();
  const auto record = source.record_of(backup);
  if (!record) throw command_error(source.store->location() + index_file(backup) + " is missing or damaged");
  const auto& saved = *record;
  const std::string former(saved.volume_name()), node = requested_node.empty() ? saved.node : requested_node;
  const bool reuses_data = co_await can_reuse_former_volume(saved);
  const auto destination = co_await find_node(node);
  const auto space = co_await operation.find(namespaces_path, "", backup.claim.ns);
  if (!space) throw command_error(fmt::format("run 'kubectl create namespace {}' first", backup.claim.ns));
  const std::string class_name(claim ? policies::volumes::class_of(*claim) : saved.class_name());
  const auto type = co_await find_class(class_name);
  auto name = reuses_data ? former : fmt::format("restored-{:016x}", operation.env->random()());
  const bool creates_copy = !claim && target != backup.claim.name;
  if (!claim) {
    // A new PVC names its volume, so its pods wait instead of getting an empty one.
    policies::cluster::restore_target wanted{{backup.claim.ns, target}, name, node, target != backup.claim.name};
    const auto by_class = policies::volumes::annotation(*type, "troupe.dev/backup");
    wanted.inherits_selection = api::string_at(space->annotations(), {"troupe.dev/backup"}, by_class) == "true";
    claim = co_await operation.create(claims_path, restored_claim(saved, wanted));
  }
  if (const auto named = corev1::persistent_volume_claim(*claim).spec().volume_name(); !named.empty()) name = named;
  if (name.find_first_of("/.") != std::string::npos) throw command_error("the PVC's volumeName is not supported");
  auto body = policies::volumes::directory_volume(*claim, *type, *destination, name);
  const auto spec = corev1::persistent_volume_editor(body).spec();
  if (reuses_data) spec.csi().set_volume_handle(saved.handle.empty() ? former : saved.handle);
  if (target == backup.claim.name && saved.reclaim_policy == "Retain") {
    spec.set_persistent_volume_reclaim_policy("Retain");
    api::erase_at(body, {"metadata", "finalizers"});
  }
  const auto volume = api::object::make(std::move(body));
  std::exception_ptr failure;
  try {
    if (!reuses_data) co_await extract(volume, node);
  } catch (const std::runtime_error&) {
    failure = std::current_exception();
  }
  if (failure && creates_copy) co_await discard_copy(claim);
  if (failure) std::rethrow_exception(failure);
  co_await operation.create(volumes_path, volume->body());
  co_await wait_until_bound(std::string(volume->name()));
  co_return staged_restore{.node = node, .reuses_data = reuses_data};
}

task<staged_restore> volume_restorer::stage() const {
  const auto claim = co_await operation.find(claims_path, backup.claim.ns, target);
  if (claim && claim->deleting()) throw command_error("the PVC is being deleted; wait, or use --to NAME");
  const std::string name(claim ? corev1::persistent_volume_claim(*claim).spec().volume_name() : "");
  api::object_ptr volume;
  if (!name.empty()) volume = co_await operation.find(volumes_path, "", name);
  if (volume) co_return co_await into_bound_claim(claim, volume);
  co_return co_await into_new_volume(claim);
}

task<> volume_restorer::finish(staged_restore staged, bool has_returned) const {
  const auto& [node, reuses_data, relocated] = staged;
  if (relocated && has_returned)
    throw command_error(fmt::format("node {} joined again during the restore and may have newer data, so the volume "
                                    "stays there; delete the unused copy {} in the volume directory of node {}",
                                    policies::volumes::node_of(*relocated), relocated->name(), node));
  if (relocated) co_await change_node(relocated, node);
  spdlog::info("volume_backup: restored pvc={}/{} id={} node={}", backup.claim.ns, target,
               reuses_data ? "none" : backup.id, node);
  policies::cluster::restored_item item{{backup.claim.ns, target}, node};
  if (!reuses_data) item.source = backup_item{restored.emplace_back(backup), source.store->location()};
  report.items.emplace_back(std::move(item));
  const auto known = destinations_of(operation);
  if (!backup.source.empty()) co_await known.add_restored_claim(backup.source);
}

using staged_restores = std::vector<std::pair<const volume_restorer*, staged_restore>>;

task<> stage_restore(const volume_restorer& restorer, command_report& report, staged_restores& out) {
  try {
    auto staged = co_await restorer.stage();
    out.emplace_back(&restorer, std::move(staged));
  } catch (const command_error& error) {
    if (!restorer.is_optional) throw;
    report.warnings.emplace_back(fmt::format("{} is excluded from backups, and was not restored: {}; to get an empty "
                                             "volume, delete and recreate the PVC",
                                             restorer.claim_text(), error.what()));
  }
}

/// The volumes of one pod must stay on one node, even if their former node returns between two of them.
task<> restore_together(command_report& report, const std::vector<volume_restorer>& group) {
  staged_restores all;
  for (const auto& each : group)
    co_await attempt_step(report, each.claim_text(), stage_restore(each, report, all));
  bool has_returned = false;
  for (const auto& [restorer, staged] : all)
    if (!has_returned) has_returned = co_await restorer->has_node_returned(staged);
  for (const auto& [restorer, staged] : all)
    co_await attempt_step(report, restorer->claim_text(), restorer->finish(staged, has_returned));
}

policies::cluster::existing_volume existing_volume_of(const local_claim& bound,
                                                      policies::cluster::existing_volume::content data) {
  return {.claim = bound.claim->key(),
          .uid = std::string(bound.claim->uid()),
          .created =
              corev1::persistent_volume(*bound.volume).metadata().creation_timestamp().value_or(api::time_point()),
          .data = data};
}

/// `replacement` is the node for the volumes of removed nodes.
task<> restore_missing_volumes(const restore_command& common, const backup_list& index, std::string ns,
                               std::string replacement) {
  const auto& operation = common.operation;
  const auto found = co_await find_local_claims(operation.api_client(), ns);
  if (!ns.empty() && found.claims.empty() && index.empty())
    common.report.warnings.emplace_back(fmt::format("namespace {:?} has no local volumes and no backups", ns));
  const auto nodes = co_await list_table(operation.api_client(), nodes_path, "");
  const auto sizes = co_await measure_volumes(operation, found.claims, 0);
  using content = policies::cluster::existing_volume::content;
  std::vector<policies::cluster::existing_volume> volumes;
  for (const auto& each : found.unsupported)
    volumes.push_back(existing_volume_of(each, content::not_local));
  // The backups of one pod have the same namespace and time.
  std::map<std::pair<std::string, api::time_point>, std::vector<volume_restorer>> groups;
  for (const auto& each : found.claims) {
    const api::object_key claim = each.claim->key();
    const auto& size = sizes.at(std::string(policies::volumes::handle_of(*each.volume)));
    const bool has_node = nodes.find({"", std::string(policies::volumes::node_of(*each.volume))}) != nullptr;
    auto history = index;
    std::erase_if(history, [&](const backup_entry& backup) { return backup.source != each.claim->uid(); });
    const bool is_optional = each.excluded && history.empty();
    if (has_node && size.is_unknown())
      (is_optional ? common.report.warnings : common.report.errors)
          .emplace_back(fmt::format("{}: {}", claim.text(), size.error));
    if (has_node && !size.is_missing()) {
      volumes.push_back(existing_volume_of(each, size.bytes == 0 ? content::empty : content::present));
      continue;
    }
    volumes.push_back(existing_volume_of(each, content::missing));
    const auto backup = default_backup(history, common.source.lineage).value_or(backup_entry{claim});
    groups[{claim.ns, backup.taken}].emplace_back(common, restore_order{.backup = backup,
                                                                        .target = claim.name,
                                                                        .requested_node = has_node ? "" : replacement,
                                                                        .replaces_node = !has_node,
                                                                        .is_optional = is_optional});
  }
  for (const auto& group : groups)
    co_await attempt_step(common.report, "", restore_together(common.report, group.second));
  const auto known = destinations_of(operation);
  const auto restored = co_await known.restored_claims();
  for (auto& each : find_unrestored_backups(index, volumes, common.source.lineage, restored))
    (each.is_lost ? common.report.errors : common.report.warnings).push_back(std::move(each.message));
}

/// A copy of the destination may lack the hidden marker, and that must not prevent a recovery.
task<volume_destination> open_restore_source(const volume_operation& operation, command_report& report) {
  std::string problem;
  try {
    co_return co_await open_volume_destination(operation, destination_use::restore);
  } catch (const unknown_destination& error) {
    problem = error.what();
  }
  auto source = co_await open_volume_destination(operation, destination_use::unchecked);
  if (source.index({}).empty()) throw command_error(problem);
  report.warnings.emplace_back(problem);
  co_return source;
}

} // namespace

task<command_report> restore_volumes(volume_operation& operation, policies::cluster::restore_request request) {
  const auto& claim = request.scope;
  command_report report;
  const auto source = co_await open_restore_source(operation, report);
  auto index = source.list({claim.ns, ""}, &report.warnings);
  co_await add_unrecorded_damage(operation, *source.store, index);

  backup_list restored;
  const restore_command command{operation, source, report, restored};
  const bool is_chosen = !claim.name.empty() && !request.backup.empty();
  if (claim.name.empty()) {
    co_await restore_missing_volumes(command, index, claim.ns, request.node);
  } else {
    const auto chosen = choose_backup(index, claim, request.backup, source.lineage);
    if (!chosen)
      throw command_error(
          fmt::format("{} has no such backup of {}; see 'troupe backup list'", source.store->location(), claim.text()));
    const volume_restorer restorer(command, {.backup = *chosen,
                                             .target = request.target_claim.empty() ? claim.name : request.target_claim,
                                             .requested_node = request.node,
                                             .overwrite = request.overwrites,
                                             .is_chosen = is_chosen});
    const auto staged = co_await restorer.stage();
    const bool has_returned = co_await restorer.has_node_returned(staged);
    co_await restorer.finish(staged, has_returned);
    if (staged.relocated)
      report.warnings.emplace_back(fmt::format(
          "a pod needs all its local volumes on one node; restore any others to {} before the former node joins again",
          staged.node));
  }
  std::vector<api::object_key> claims;
  for (const auto& each : restored)
    claims.push_back(each.claim);
  if (!is_chosen) co_await attempt_step(report, "", warn_of_other_backups(operation, index, claims, report));
  for (const auto& warning : restore_warnings(index, restored, is_chosen, operation.env->now()))
    report.warnings.emplace_back(warning);
  co_return report;
}

} // namespace troupe::actors::backup
