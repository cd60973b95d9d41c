#include "actors/cluster/backup/node_session.hpp"
#include "actors/cluster/backup/volume_catalog.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/local_volume.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

/// Restores one backup. The data is in place before a PersistentVolume points to it, so no pod sees an empty directory.
struct volume_restorer {
  task<api::json::object> run();
  task<> extract(api::object_ptr volume) const;
  task<> into_bound_claim(api::object_ptr claim, api::object_ptr volume);
  task<> into_new_volume(api::object_ptr claim);
  task<api::object_ptr> find_node() const;
  task<> wait_until_bound(std::string volume) const;

  const volume_operation& operation;
  object_store& store;
  volume_backup backup{};
  std::string target{}, node{};
  bool overwrite{};
};

task<> run_restore_job(node_session& session, api::json::array volumes) {
  co_await session.run("restore", std::move(volumes));
}

/// Only a PVC that keeps its name keeps its labels, because they tie it to a workload.
api::json::object claim_from_backup(const api::json::object& saved, const volume_backup& backup,
                                    const std::string& name, const std::string& volume) {
  api::json::object body{{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}};
  body["spec"] = api::object_or_empty(saved, {"spec"});
  if (name == backup.claim.name) api::set_at(body, {"metadata", "labels"}, api::object_or_empty(saved, {"labels"}));
  const corev1::persistent_volume_claim_editor claim(body);
  claim.metadata().set_namespace(backup.claim.ns).set_name(name);
  if (const auto selected = api::string_at(saved, {"selected"}); !selected.empty())
    claim.metadata().set_in_annotations("troupe.dev/backup", selected);
  claim.spec().set_volume_name(volume);
  return body;
}

task<> volume_restorer::extract(api::object_ptr volume) const {
  const auto key = co_await load_backup_key(operation, false);
  api::json::array volumes;
  volumes.emplace_back(job_volume(*volume, backup, key)).as_object()["overwrite"] = overwrite;
  node_session session(operation, store, node, fmt::format("{}/{}", backup.claim.ns, target));
  co_await session.hold(run_restore_job(session, volumes));
}

task<api::object_ptr> volume_restorer::find_node() const {
  auto found = co_await operation.find(nodes_path, "", node);
  if (!found) throw command_error(fmt::format("node {} does not exist; join it, or choose one with --node", node));
  co_return found;
}

task<> volume_restorer::into_bound_claim(api::object_ptr claim, api::object_ptr volume) {
  if (!policies::volumes::is_local(*volume) || !policies::volumes::belongs_to(*volume, *claim))
    throw command_error("the PVC has no local volume; delete it, or use --to NAME to restore into a new PVC");
  const std::string former(policies::volumes::node_of(*volume));
  if (node.empty()) node = former;
  // In a restored cluster, a decided move can be waiting for the data.
  if (const auto move = policies::volumes::move_of(*volume); move && (!move->decided() || node != former))
    throw command_error("the volume is moving; wait, or use --to NAME");
  const auto destination = co_await find_node();
  if (node == former) co_return co_await extract(volume);
  const auto source = co_await operation.find(nodes_path, "", former);
  if (source)
    throw command_error(fmt::format("the volume is on node {0}; use --to NAME for a copy, 'troupe volume move' to move "
                                    "it, or 'troupe node remove {0}' if that node is lost",
                                    former));
  co_await extract(volume);
  auto body = volume->body();
  policies::volumes::set_node(body, *destination);
  const auto reply = co_await operation.api_client().resource(volumes_path).update(std::move(body));
  if (!reply->ok())
    throw command_error(fmt::format("update the volume: {}; repeat the command with --overwrite", reply->message()));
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

task<> volume_restorer::into_new_volume(api::object_ptr claim) {
  const auto saved = api::parse_or_empty(store.read(backup.file(), 0, 0).value_or(""));
  if (!saved.contains("spec")) throw command_error(store.location() + backup.file() + " is missing or damaged");
  if (node.empty()) node = api::string_at(saved, {"node"});
  const auto destination = co_await find_node();
  const auto name = fmt::format("restored-{:016x}", operation.env->random()());
  const bool is_new = !claim;
  if (is_new) claim = api::object::make(claim_from_backup(saved, backup, target, name));
  const std::string class_name(policies::volumes::class_of(*claim));
  api::object_ptr type;
  if (!class_name.empty()) type = co_await operation.find(classes_path, "", class_name);
  if (!type || storagev1::storage_class(*type).provisioner() != policies::volumes::local_provisioner)
    throw command_error(
        fmt::format("\"{}\" is not a StorageClass of local volumes; create the PVC with one first", class_name));
  // A new PVC names its volume, so its pods wait instead of getting an empty one.
  if (is_new) claim = co_await operation.create(claims_path, claim->body());
  const std::string wanted(corev1::persistent_volume_claim(*claim).spec().volume_name());
  if (wanted.find_first_of("/.") != std::string::npos) throw command_error("the PVC's volumeName is not supported");
  const auto volume = api::object::make(
      policies::volumes::directory_volume(*claim, *type, *destination, wanted.empty() ? name : wanted));
  co_await extract(volume);
  co_await operation.create(volumes_path, volume->body());
  co_await wait_until_bound(std::string(volume->name()));
}

task<api::json::object> volume_restorer::run() {
  const auto claim = co_await operation.find(claims_path, backup.claim.ns, target);
  if (claim && claim->deleting()) throw command_error("the PVC is being deleted; wait, or use --to NAME");
  const std::string name(claim ? corev1::persistent_volume_claim(*claim).spec().volume_name() : "");
  api::object_ptr volume;
  if (!name.empty()) volume = co_await operation.find(volumes_path, "", name);
  if (volume)
    co_await into_bound_claim(claim, volume);
  else
    co_await into_new_volume(claim);
  spdlog::info("volume_backup: restored pvc={}/{} id={} node={}", backup.claim.ns, target, backup.snapshot, node);
  auto item = describe_backup(backup, store);
  item["name"] = target;
  item["node"] = node;
  co_return item;
}

void add_restore_warnings(api::json::object& result, const std::vector<volume_backup>& index,
                          const std::vector<volume_backup>& restored, bool chosen_by_user) {
  for (const auto& warning : policies::cluster::restore_warnings(index, restored, chosen_by_user))
    api::ensure_array(result, "warnings").emplace_back(warning);
}

task<api::json::object> restore_missing_volumes(const volume_operation& operation, object_store& store, std::string ns,
                                                std::string replacement_node) {
  const auto found = co_await find_local_claims(operation.api_client(), ns);
  const auto nodes = co_await list_table(operation.api_client(), nodes_path, "");
  const auto sizes = co_await measure_volumes(operation, found.claims, 0);
  api::json::array items, errors, warnings;
  const auto index = read_backup_index(store, {ns, ""}, &warnings);
  std::vector<volume_backup> restored;
  for (const auto& each : found.claims) {
    const auto& size = sizes.at(policies::volumes::handle_of(*each.volume));
    const bool has_node = nodes.find({"", std::string(policies::volumes::node_of(*each.volume))}) != nullptr;
    try {
      if (has_node && size.is_string()) throw command_error(size.as_string().c_str());
      if (has_node && size != -1) continue;
      const auto history = policies::cluster::backups_of(index, each.claim->uid(), api::time_point::max());
      if (history.empty())
        throw command_error(fmt::format("its data is missing, and {} has no backup of it; delete the PVC if you want "
                                        "an empty volume",
                                        store.location()));
      volume_restorer restorer{operation, store, history.back(), std::string(each.claim->name())};
      if (!has_node) restorer.node = replacement_node;
      auto item = co_await restorer.run();
      items.push_back(std::move(item));
      restored.push_back(history.back());
    } catch (const std::runtime_error& error) {
      errors.emplace_back(fmt::format("{}: {}", each.claim->key().text(), error.what()));
    }
  }
  api::json::object result{
      {"items", std::move(items)}, {"errors", std::move(errors)}, {"warnings", std::move(warnings)}};
  add_restore_warnings(result, index, restored, false);
  co_return result;
}

volume_backup choose_volume_backup(const object_store& store, std::vector<volume_backup> backups,
                                   const api::object_key& claim, std::string_view wanted) {
  std::erase_if(backups, [&](const volume_backup& each) {
    return each.claim != claim ||
           (!wanted.empty() && wanted != each.snapshot && wanted != api::format_time(each.taken));
  });
  if (backups.empty())
    throw command_error(fmt::format("{} has no {}backup of {}; see 'troupe volume list --backups'", store.location(),
                                    wanted.empty() ? "" : "such ", claim.text()));
  return backups.back();
}

} // namespace

task<api::json::object> restore_volumes(volume_operation& operation, api::json::object request) {
  const api::object_key claim{std::string(api::string_at(request, {"namespace"})),
                              std::string(api::string_at(request, {"name"}))};
  const std::string node(api::string_at(request, {"node"})), to(api::string_at(request, {"to"}));
  const auto store = operation.open_store();
  if (claim.name.empty()) co_return co_await restore_missing_volumes(operation, *store, claim.ns, node);
  api::json::object result;
  const auto index = read_backup_index(*store, {claim.ns, ""}, &api::ensure_array(result, "warnings"));
  const auto wanted = api::string_at(request, {"backup"});
  const auto backup = choose_volume_backup(*store, index, claim, wanted);
  volume_restorer restorer{operation, *store, backup, to.empty() ? claim.name : to, node};
  restorer.overwrite = api::bool_at(request, {"overwrite"});
  auto item = co_await restorer.run();
  api::ensure_array(result, "items").push_back(std::move(item));
  add_restore_warnings(result, index, {backup}, !wanted.empty());
  co_return result;
}

} // namespace troupe::actors::backup
