#include "policies/controller_manager/storage_migration/storage_migration.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/meta_v1.hpp"
#include "policies/api/views/storagemigration_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::storage_migration {

namespace {

namespace json = api::json;
using migration_view = storagemigrationv1::storage_version_migration;

constexpr std::string_view checkpoint_annotation = "troupe.dev/migration-checkpoint";

api::time_point creation_time(const api::object& migration) {
  return migration_view(migration).metadata().creation_timestamp().value_or(api::time_point{});
}

/// The error of a webhook can be longer than the message of a condition may be.
std::string shortened(std::string_view message) { return std::string(text::first_bytes(message, 2048)); }

} // namespace

api::group_resource resource_of(const api::object& migration) {
  const auto target = migration_view(migration).spec().resource();
  return {std::string(target.group()), std::string(target.resource())};
}

bool is_finished(const api::object& migration) {
  const auto conditions = migration_view(migration).status().conditions();
  return api::is_condition_true(conditions, "Succeeded") || api::is_condition_true(conditions, "Failed");
}

bool runs_before(const api::object& a, const api::object& b) {
  const auto rank = [](const api::object& migration) {
    const bool waits = !api::is_condition_true(migration_view(migration).status().conditions(), "Running");
    return std::tuple(waits, creation_time(migration), migration.name());
  };
  return rank(a) < rank(b);
}

tl::expected<const schema::descriptor*, failure> target_of(const api::object& migration, const schema::registry& types,
                                                           api::time_point now) {
  if (!types.complete()) return tl::unexpected(failure{"the resource types are not loaded yet"});
  const auto resource = resource_of(migration);
  const auto all = types.all();
  const auto named = std::ranges::find(all, resource, &schema::descriptor::resource);
  // A manifest may contain a migration together with its CRD.
  if (named == all.end())
    return tl::unexpected(failure{resource.text() + " is neither a built-in resource nor defined by a CRD",
                                  now >= creation_time(migration) + std::chrono::minutes(1)});
  const auto* stored = types.find_stored(named->storage);
  if (!stored || !stored->stored() || types.remote(stored->gvk.group, stored->gvk.version))
    return tl::unexpected(failure{"the API server does not store " + resource.text(), true});
  return stored;
}

std::string_view storage_version_of(const api::object& definition) {
  for (const auto& version : api::list_at(definition.spec(), {"versions"}))
    if (api::bool_at(version, {"storage"})) return api::string_at(version, {"name"});
  return {};
}

checkpoint checkpoint_of(const api::object& migration, const api::object* definition) {
  checkpoint out{std::string(migration.uid())};
  if (definition) out.pass += fmt::format("/{}/{}", definition->uid(), definition->generation());
  const auto saved = api::parse_or_null(migration_view(migration).annotations()[checkpoint_annotation]);
  if (api::string_at(saved, {"pass"}) != out.pass) return out;
  out.continue_token = api::string_at(saved, {"continue"});
  if (!out.continue_token.empty()) out.objects = api::int_at(saved, {"objects"});
  return out;
}

json::object checkpoint_patch(const api::object& migration, const checkpoint& position) {
  const json::object saved{
      {"pass", position.pass}, {"continue", position.continue_token}, {"objects", position.objects}};
  json::object patch;
  controllers::edit_metadata(patch)
      .set_uid(migration.uid())
      .set_in_annotations(checkpoint_annotation, json::serialize(saved));
  return patch;
}

std::size_t next_page_size(std::size_t objects, std::size_t bytes) {
  constexpr std::size_t page_bytes = 1 << 20, objects_max = 128;
  const auto fitting = objects * page_bytes / std::max<std::size_t>(bytes, 1);
  return std::clamp<std::size_t>(std::min(2 * objects, fitting), 1, objects_max);
}

bool is_permanent(int status) {
  return status < 500 && status != 404 && status != 408 && status != 409 && status != 429;
}

json::object status_patch(const api::object& migration, phase next, std::string_view message, std::int64_t revision,
                          api::time_point now) {
  json::object status(migration.status(), json::storage_ptr());
  if (revision > 0 && migration_view(migration).status().resource_version().empty())
    status["resourceVersion"] = std::to_string(revision);
  if (next != phase::stalled) controllers::remove_condition(status, "Stalled");
  if (next == phase::stalled) {
    controllers::set_condition(status, {"Running", "True", "MigrationRunning", "The migration is running"}, now);
    controllers::replace_condition(status, {"Stalled", "True", "Retrying", shortened(message)}, now);
  } else if (next == phase::running) {
    controllers::replace_condition(status, {"Running", "True", "MigrationRunning", shortened(message)}, now);
  } else {
    const std::string result = next == phase::succeeded ? "Succeeded" : "Failed";
    controllers::replace_condition(status, {"Running", "False", "MigrationCompleted", "Migration completed"}, now);
    controllers::replace_condition(status, {result, "True", "StorageVersionMigration" + result, shortened(message)},
                                   now);
  }
  json::object patch;
  if (controllers::same_status(status, migration.status())) return patch;
  controllers::edit_metadata(patch).set_uid(migration.uid());
  patch["status"] = std::move(status);
  return patch;
}

json::object definition_patch(const api::object& definition, std::string_view migration, phase next,
                              api::time_point now) {
  const std::string type = "StorageMigrating", running = fmt::format("Migration {} is running", migration);
  const bool is_marked = metav1::condition(controllers::condition(definition.status(), type)).message() == running;
  json::object patch, status(definition.status(), json::storage_ptr());
  switch (next) {
  case phase::running:
  case phase::stalled:
    if (is_marked) return patch;
    controllers::replace_condition(status, {type, "True", "MigrationRunning", running}, now);
    break;
  case phase::failed:
    if (!is_marked) return patch;
    controllers::replace_condition(status,
                                   {type, "False", "MigrationFailed", "The migration has failed or was deleted"}, now);
    break;
  case phase::succeeded:
    controllers::replace_condition(
        status,
        {type, "False", "MigrationSucceeded", "The migration has succeeded and the stored versions have been updated"},
        now);
    status["storedVersions"].emplace_array().emplace_back(storage_version_of(definition));
    break;
  }
  metav1::condition_editor(api::ensure_array(status, "conditions").back().as_object())
      .set_observed_generation(definition.generation());
  // The precondition keeps the stored versions if the CRD has changed during the last page.
  controllers::edit_metadata(patch).set_resource_version(std::to_string(definition.revision()));
  patch["status"] = std::move(status);
  return patch;
}

} // namespace troupe::policies::storage_migration
