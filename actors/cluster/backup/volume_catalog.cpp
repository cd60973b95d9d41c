#include "actors/cluster/backup/volume_catalog.hpp"
#include "net/certificates/digest.hpp"
#include "net/certificates/random.hpp"
#include "net/owned/directory.hpp"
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

api::json::object describe_volume(const local_claim& local, const api::json::object& sizes,
                                  const std::vector<volume_backup>& backups) {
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
  for (const auto& backup : backups)
    if (backup.uid == local.claim->uid()) row["lastBackup"] = api::format_time(backup.taken);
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

std::vector<volume_backup> read_backup_index(object_store& store, const api::object_key& claim,
                                             api::json::array* warnings) {
  std::string folder = "index";
  for (const auto& part : {claim.ns, claim.name})
    if (!part.empty()) folder.append("/").append(part);
  if (!net::owned::is_strictly_below(folder)) throw command_error(claim.text() + " is not a valid name");
  std::vector<volume_backup> backups;
  constexpr std::size_t warnings_max = 20;
  for (const auto& file : store.list(folder + "/")) {
    if (auto backup = volume_backup::parse(file.first))
      backups.push_back(std::move(*backup));
    else if (warnings && warnings->size() < warnings_max && !file.first.ends_with('/'))
      warnings->emplace_back(
          fmt::format("ignored {:?}, which is not the name of a backup", store.location() + file.first));
  }
  std::ranges::stable_sort(backups, {}, &volume_backup::taken);
  return backups;
}

api::json::object describe_backup(const volume_backup& backup, const object_store& store) {
  return {{"namespace", backup.claim.ns},
          {"name", backup.claim.name},
          {"uid", backup.uid},
          {"id", backup.snapshot},
          {"time", api::format_time(backup.taken)},
          {"bytes", backup.bytes},
          {"repository", store.location() + policies::cluster::repository_folder(backup.claim, backup.uid)}};
}

task<std::string> load_backup_key(const volume_operation& operation, bool may_create) {
  const auto secrets = operation.api_client().secrets();
  auto reply = co_await secrets.get("kube-system", backup_key_name);
  if (reply->code == 404 && !may_create)
    throw command_error(fmt::format("the Secret kube-system/{} is missing, but the existing volume backups need its "
                                    "key; recreate it from your copy, or restore a cluster backup that has it",
                                    backup_key_name));
  if (reply->code == 404) reply = co_await secrets.create(new_backup_key());
  if (reply->code == 409) reply = co_await secrets.get("kube-system", backup_key_name);
  if (!reply->ok()) throw command_error(fmt::format("load the key of volume backups: {}", reply->message()));
  auto key = text::decode_base64(api::string_at(reply->object->body(), {"data", "key"})).value_or("");
  if (key.empty()) throw command_error(fmt::format("the Secret kube-system/{} has no \"key\"", backup_key_name));
  co_return key;
}

api::json::object job_volume(const api::object& volume, const volume_backup& backup, std::string_view key) {
  const auto claim = corev1::persistent_volume(volume).spec().claim_ref();
  return {{"namespace", claim.ns()},
          {"name", claim.name()},
          {"volume", volume.name()},
          {"handle", policies::volumes::handle_of(volume)},
          {"capacity", policies::volumes::capacity_of(volume).value()},
          {"repository", policies::cluster::repository_folder(backup.claim, backup.uid)},
          {"password", net::certificates::sha256(fmt::format("{}:{}", backup.uid, key))},
          {"snapshot", backup.snapshot},
          {"bytes", backup.bytes}};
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
  std::vector<volume_backup> backups;
  try {
    const auto store = operation.open_store();
    backups = read_backup_index(*store, scope, &warnings);
    if (api::bool_at(request, {"backups"}))
      for (const auto& backup : backups)
        items.push_back(describe_backup(backup, *store));
  } catch (const std::runtime_error& error) {
    errors.emplace_back(fmt::format("cannot list the backups: {}", error.what()));
  }
  if (!api::bool_at(request, {"backups"})) {
    const auto found = co_await find_local_claims(operation.api_client(), scope.ns);
    const auto sizes = co_await measure_volumes(operation, found.claims, 20);
    for (auto each : found.claims) {
      each.selected = each.selected && operation.settings.interval.count() > 0;
      items.push_back(describe_volume(each, sizes, backups));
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
