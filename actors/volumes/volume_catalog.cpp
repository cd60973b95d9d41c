#include "actors/volumes/volume_catalog.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/node/volume_agent.hpp"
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

policies::cluster::volume_item describe_volume(const local_claim& local, const directory_sizes& sizes,
                                               backup_list backups, const policies::cluster::backup_lineage& lineage) {
  policies::cluster::volume_item item{.claim = local.claim->key(),
                                      .volume = std::string(local.volume->name()),
                                      .node = std::string(policies::volumes::node_of(*local.volume)),
                                      .capacity = policies::volumes::capacity_of(*local.volume).value(),
                                      .is_scheduled = local.selected,
                                      .is_moving = policies::volumes::is_moving(*local.volume),
                                      .size = sizes.at(std::string(policies::volumes::handle_of(*local.volume)))};
  std::erase_if(backups, [&](const auto& each) { return each.source != local.claim->uid() || each.is_damaged(); });
  if (const auto last = policies::cluster::default_backup(backups, lineage)) item.last_backup = last->taken;
  return item;
}

} // namespace

task<> attempt_step(command_report& report, std::string subject, task<> step) {
  try {
    co_await step;
  } catch (const std::runtime_error& error) {
    auto message = subject.empty() ? error.what() : subject + ": " + error.what();
    if (std::ranges::count(report.errors, message) == 0) report.errors.push_back(std::move(message));
  }
}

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

destinations destinations_of(const volume_operation& operation) {
  return {*operation.core,
          *operation.env,
          operation.host_directory,
          operation.settings,
          {operation.status, &operation.status->canceled},
          [status = operation.status](std::string text) { status->set_progress(std::move(text)); }};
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
                             std::vector<api::object_key> claims, command_report& report) {
  if (claims.empty()) co_return;
  const auto places = destinations_of(operation);
  const auto hosts = co_await places.separate_hosts();
  for (const auto& claim : claims) {
    const auto last = co_await places.last_backup(claim);
    if (const auto warning = last ? last->missing_from(index, claim) : std::nullopt)
      report.warnings.push_back(*warning);
  }
  for (const auto& name : hosts)
    report.warnings.emplace_back(fmt::format("node {0} has not used this backup directory, so it may have newer "
                                             "backups in its own; run 'troupe backup list' on {0}",
                                             name));
}

task<> forget_unrecorded_damage(const volume_operation& operation, const object_store& place, backup_entry restored) {
  const auto places = destinations_of(operation);
  auto damage = co_await places.unrecorded_damage();
  if (std::erase(damage.backups, policies::cluster::unrecorded_damage::name_of(restored, place.location())) > 0)
    co_await places.set_unrecorded_damage(damage);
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

task<job_placement> place_jobs(const volume_operation& operation, const volume_destination& destination,
                               const std::vector<local_claim>& claims, const backup_entry& backup) {
  const auto local = std::ranges::find(claims, backup.source, [](const auto& each) { return each.claim->uid(); });
  std::vector<job_placement> candidates(2);
  candidates[1].node = operation.settings.node_name;
  if (local == claims.end()) {
    candidates[0].node = destination.record_of(backup).value_or(index_record()).node;
  } else {
    candidates[0].node = policies::volumes::node_of(*local->volume);
    candidates[0].target = policies::cluster::job_target_of(*local->volume);
  }
  const directory::client providers(*operation.core, operation.host_directory, std::chrono::minutes(1));
  for (const auto& each : candidates) {
    const auto agent = co_await providers.current(roles::volume_agent_of(each.node));
    if (agent) co_return each;
  }
  co_return job_placement();
}

task<> measure_on_node(const volume_operation& operation, std::string node, policies::cluster::measure_request request,
                       directory_sizes& sizes) {
  try {
    const auto reply = co_await operation.call(node, "backup/measure", request.encode(), "");
    sizes.merge(decode_sizes(reply.document, request));
  } catch (const command_error& error) {
    for (const auto& handle : request.handles)
      sizes[handle] = {.state = policies::cluster::directory_size::status::unknown, .error = error.what()};
  }
}

task<directory_sizes> measure_volumes(const volume_operation& operation, std::vector<local_claim> claims, int seconds) {
  std::map<std::string, policies::cluster::measure_request> requests;
  for (const auto& each : claims) {
    auto& request = requests[std::string(policies::volumes::node_of(*each.volume))];
    request.seconds = seconds;
    request.handles.emplace_back(policies::volumes::handle_of(*each.volume));
  }
  directory_sizes sizes;
  std::vector<task<>> nodes;
  nodes.reserve(requests.size());
  for (const auto& each : requests)
    nodes.push_back(measure_on_node(operation, each.first, each.second, sizes));
  co_await when_all(std::move(nodes));
  co_return sizes;
}

task<command_report> list_volumes(volume_operation& operation, policies::cluster::list_request request) {
  const api::object_key scope{request.scope.ns, ""};
  command_report report;
  backup_list backups;
  volume_destination destination;
  try {
    destination = co_await open_volume_destination(operation, destination_use::read);
    backups = destination.list(scope, &report.warnings);
    // This list has no column for the lineage, so it leaves out the copies of this cluster.
    std::erase_if(backups, [&](const backup_entry& each) { return !destination.lineage.includes(each.lineage); });
  } catch (const std::runtime_error& error) {
    report.errors.push_back(fmt::format("cannot list the backups: {}", error.what()));
  }
  if (request.lists_backups) {
    for (const auto& backup : backups)
      report.items.emplace_back(backup_item{backup, destination.store->location()});
    co_return report;
  }
  const auto found = co_await find_local_claims(operation.api_client(), scope.ns);
  const auto sizes = co_await measure_volumes(operation, found.claims, 20);
  for (auto each : found.claims) {
    each.selected = each.selected && operation.settings.interval.count() > 0;
    report.items.emplace_back(describe_volume(each, sizes, backups, destination.lineage));
  }
  report.errors.insert(report.errors.end(), found.errors.begin(), found.errors.end());
  report.warnings.insert(report.warnings.end(), found.warnings.begin(), found.warnings.end());
  co_return report;
}

task<std::vector<policies::cluster::directory_item>> check_volumes(volume_operation& operation,
                                                                   policies::cluster::empty_request) {
  const auto before = co_await list_table(operation.api_client(), volumes_path, "");
  std::vector<local_claim> expected;
  for (const auto& volume : before)
    if (policies::cluster::must_have_directory(*volume)) expected.push_back({.volume = volume});
  const auto sizes = co_await measure_volumes(operation, expected, 0);
  // A move or a deletion may have started in the meantime.
  const auto after = co_await list_table(operation.api_client(), volumes_path, "");
  std::vector<policies::cluster::directory_item> items;
  for (const auto& each : expected) {
    const auto volume = after.find(each.volume->key());
    const auto node = policies::volumes::node_of(*each.volume);
    if (!volume || !policies::cluster::must_have_directory(*volume) || policies::volumes::node_of(*volume) != node)
      continue;
    auto& item = items.emplace_back();
    item.volume = volume->name();
    item.node = node;
    item.size = sizes.at(std::string(policies::volumes::handle_of(*each.volume)));
    if (const auto claim = corev1::persistent_volume(*volume).spec().claim_ref())
      item.claim = api::object_key{std::string(claim.ns()), std::string(claim.name())};
  }
  co_return items;
}

} // namespace troupe::actors::backup
