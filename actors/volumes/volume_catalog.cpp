#include "actors/volumes/volume_catalog.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "actors/volumes/operations.hpp"
#include "net/certificates/random.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/text/base64.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

namespace {

constexpr const char* backup_key_name = "troupe-volume-backup-key";

api::json::object new_backup_key() {
  const auto key = net::certificates::random_name(net::certificates::system_random(), 56);
  return {{"apiVersion", "v1"},
          {"kind", "Secret"},
          {"metadata", api::json::object{{"namespace", "kube-system"}, {"name", backup_key_name}}},
          {"immutable", true},
          {"data", api::json::object{{"key", text::encode_base64(key)}}}};
}

api::json::object describe_volume(const local_claim& local, const api::json::object& sizes, backup_list backups,
                                  const policies::cluster::backup_lineage& lineage) {
  const auto& size = sizes.at(policies::volumes::handle_of(*local.volume));
  api::json::object row{{"namespace", local.claim->ns()},
                        {"name", local.claim->name()},
                        {"volume", local.volume->name()},
                        {"node", policies::volumes::node_of(*local.volume)},
                        {"capacityBytes", policies::volumes::capacity_of(*local.volume).value()},
                        {"scheduled", local.selected},
                        {"status", "Available"}};
  if (size.is_string()) {
    row["status"] = "Unknown";
    row["message"] = size;
  } else if (size == -1) {
    row["status"] = "Missing";
  } else if (size.is_int64()) {
    row["bytes"] = size;
  }
  if (policies::volumes::is_moving(*local.volume)) row["status"] = "Moving";
  std::erase_if(backups, [&](const auto& each) { return each.source != local.claim->uid() || each.is_damaged(); });
  if (const auto last = policies::cluster::default_backup(backups, lineage))
    row["lastBackup"] = api::format_time(last->taken);
  return row;
}

} // namespace

task<api::object_table> list_table(apiserver::client client, apiserver::resource_path type, std::string ns) {
  const auto reply = co_await client.resource(type).list(ns);
  if (!reply->ok()) throw command_error(fmt::format("list {}: {}", type.resource, reply->message()));
  api::object_table table;
  for (const auto& item : reply->items)
    table.put(item);
  co_return table;
}

task<policies::cluster::volume_selection> find_local_claims(apiserver::client client, std::string ns) {
  policies::cluster::storage_objects objects;
  objects.claims = co_await list_table(client, claims_path, ns);
  if (!objects.claims.empty()) {
    objects.volumes = co_await list_table(client, volumes_path, "");
    objects.classes = co_await list_table(client, classes_path, "");
    objects.namespaces = co_await list_table(client, namespaces_path, "");
  }
  co_return policies::cluster::select_volumes(objects);
}

api::object_key requested_claims(const api::json::object& request) {
  return {std::string(api::string_at(request, {"namespace"})), std::string(api::string_at(request, {"name"}))};
}

destinations destinations_of(const volume_operation& operation) {
  return {*operation.core,
          *operation.env,
          operation.host_directory,
          operation.settings,
          {operation.status, &operation.status->canceled}};
}

task<volume_destination> open_volume_destination(const volume_operation& operation, destination_use use) {
  const auto places = destinations_of(operation);
  const auto root = co_await places.open_primary(use);
  volume_destination destination;
  destination.store = subfolder(root, fmt::format("troupe-{:.8}-volumes/", operation.settings.cluster_id));
  destination.lineage = co_await places.lineage();
  destination.key = co_await read_backup_key(operation);
  destination.interval = operation.settings.interval;
  destination.retention = operation.settings.retention;
  destination.now = [env = operation.env] { return env->now(); };
  co_return destination;
}

task<> warn_of_other_backups(const volume_operation& operation, const backup_list& index,
                             std::vector<api::object_key> claims, operation_report& report) {
  if (claims.empty()) co_return;
  const auto places = destinations_of(operation);
  const auto hosts = co_await places.separate_hosts();
  for (const auto& claim : claims) {
    const auto missing = co_await places.check_last_backup(claim, index);
    if (!missing.empty()) report.warnings.emplace_back(missing);
  }
  for (const auto& name : hosts)
    report.warnings.emplace_back(fmt::format("node {0} has not used this backup directory, so it may have newer "
                                             "backups in its own; run 'troupe backup list' on {0}",
                                             name));
}

api::json::object describe_backup(const backup_entry& backup, const object_store& store) {
  auto row = policies::cluster::backup_row(backup);
  if (backup.claim.name.empty())
    row["location"] = store.location() + backup.id;
  else
    row["repository"] = store.location() + policies::cluster::repository_folder(backup);
  return row;
}

task<std::string> read_backup_key(const volume_operation& operation) {
  const auto reply = co_await operation.api_client().secrets().get("kube-system", backup_key_name);
  if (reply->code == 404) co_return std::string();
  if (!reply->ok()) throw command_error(fmt::format("load the key of volume backups: {}", reply->message()));
  auto key = text::decode_base64(api::string_at(reply->object->body(), {"data", "key"})).value_or("");
  if (key.empty()) throw command_error(fmt::format("the Secret kube-system/{} has no \"key\"", backup_key_name));
  co_return key;
}

task<std::string> create_backup_key(const volume_operation& operation) {
  const auto reply = co_await operation.api_client().secrets().create(new_backup_key());
  if (!reply->ok() && reply->code != 409)
    throw command_error(fmt::format("create the key of volume backups: {}", reply->message()));
  co_return co_await read_backup_key(operation);
}

api::json::object job_volume(const api::object& volume) {
  const auto claim = corev1::persistent_volume(volume).spec().claim_ref();
  return {{"namespace", claim.ns()},
          {"name", claim.name()},
          {"volume", volume.name()},
          {"handle", policies::volumes::handle_of(volume)},
          {"capacity", policies::volumes::capacity_of(volume).value()}};
}

task<job_placement> place_jobs(const volume_operation& operation, const volume_destination& destination,
                               const std::vector<local_claim>& claims, const backup_entry& backup) {
  const auto local = std::ranges::find(claims, backup.source, [](const auto& each) { return each.claim->uid(); });
  job_placement placement;
  placement.volume["handle"] = "verification";
  std::vector<job_placement> candidates(2, placement);
  candidates[1].node = operation.settings.node_name;
  if (local == claims.end()) {
    candidates[0].node = api::string_at(destination.saved_claim(backup), {"node"});
  } else {
    candidates[0].node = policies::volumes::node_of(*local->volume);
    candidates[0].volume = job_volume(*local->volume);
  }
  const directory::client providers(*operation.core, operation.host_directory, std::chrono::minutes(1));
  for (const auto& each : candidates) {
    const auto agent = co_await providers.current(roles::volume_agent_of(each.node));
    if (agent) co_return each;
  }
  co_return placement;
}

task<> measure_on_node(const volume_operation& operation, std::string node, api::json::object request,
                       api::json::object& sizes) {
  const auto handles = api::strings_at(request, {"handles"});
  try {
    auto reply = co_await operation.call(node, "backup/measure", request, "");
    for (const auto& handle : handles)
      sizes[handle] = reply.fields[handle];
  } catch (const command_error& error) {
    for (const auto& handle : handles)
      sizes[handle] = error.what();
  }
}

task<api::json::object> measure_volumes(const volume_operation& operation, std::vector<local_claim> claims,
                                        int seconds) {
  std::map<std::string, api::json::object> requests;
  for (const auto& each : claims) {
    auto& request = requests[std::string(policies::volumes::node_of(*each.volume))];
    request["seconds"] = seconds;
    api::ensure_array(request, "handles").emplace_back(policies::volumes::handle_of(*each.volume));
  }
  api::json::object sizes;
  std::vector<task<>> nodes;
  nodes.reserve(requests.size());
  for (const auto& each : requests)
    nodes.push_back(measure_on_node(operation, each.first, each.second, sizes));
  co_await when_all(std::move(nodes));
  co_return sizes;
}

task<api::json::object> list_volumes(volume_operation& operation, api::json::object request) {
  const api::object_key scope{std::string(api::string_at(request, {"namespace"})), ""};
  api::json::array items, errors, warnings;
  backup_list backups;
  volume_destination destination;
  try {
    destination = co_await open_volume_destination(operation, destination_use::read);
    backups = destination.list(scope, &warnings);
    // This list has no column for the lineage, so it leaves out the copies of this cluster.
    std::erase_if(backups, [&](const backup_entry& each) { return !destination.lineage.includes(each.lineage); });
    if (api::bool_at(request, {"backups"}))
      for (const auto& backup : backups)
        items.push_back(describe_backup(backup, *destination.store));
  } catch (const std::runtime_error& error) {
    errors.emplace_back(fmt::format("cannot list the backups: {}", error.what()));
  }
  if (!api::bool_at(request, {"backups"})) {
    const auto found = co_await find_local_claims(operation.api_client(), scope.ns);
    const auto sizes = co_await measure_volumes(operation, found.claims, 20);
    for (auto each : found.claims) {
      each.selected = each.selected && operation.settings.interval.count() > 0;
      items.push_back(describe_volume(each, sizes, backups, destination.lineage));
    }
    errors.insert(errors.end(), found.errors.begin(), found.errors.end());
    warnings.insert(warnings.end(), found.warnings.begin(), found.warnings.end());
  }
  api::json::object result{
      {"items", std::move(items)}, {"errors", std::move(errors)}, {"warnings", std::move(warnings)}};
  co_return result;
}

task<api::json::object> check_volumes(volume_operation& operation, api::json::object) {
  const auto before = co_await list_table(operation.api_client(), volumes_path, "");
  std::vector<local_claim> expected;
  for (const auto& volume : before)
    if (policies::cluster::must_have_directory(*volume)) expected.push_back({.volume = volume});
  const auto sizes = co_await measure_volumes(operation, expected, 0);
  // A move or a deletion may have started in the meantime.
  const auto after = co_await list_table(operation.api_client(), volumes_path, "");
  api::json::array items;
  for (const auto& each : expected) {
    const auto volume = after.find(each.volume->key());
    const auto node = policies::volumes::node_of(*each.volume);
    if (!volume || !policies::cluster::must_have_directory(*volume) || policies::volumes::node_of(*volume) != node)
      continue;
    const auto& size = sizes.at(policies::volumes::handle_of(*each.volume));
    const auto claim = corev1::persistent_volume(*volume).spec().claim_ref();
    api::json::object row{{"volume", volume->name()}, {"node", node}, {"missing", size == -1}};
    if (claim) row["claim"] = fmt::format("{}/{}", claim.ns(), claim.name());
    if (size.is_string()) row["error"] = size;
    items.push_back(std::move(row));
  }
  api::json::object result{{"items", std::move(items)}};
  co_return result;
}

} // namespace troupe::actors::backup
