#include "policies/api/conditions.hpp"
#include "policies/api/views/storagemigration_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/validation/metadata.hpp"

namespace troupe::policies::kinds {

namespace {

using migration_view = storagemigrationv1::storage_version_migration;

void check_migration(report& out, const json::object& body) {
  const auto target = migration_view(body).spec().resource();
  const auto at = spec_at / "resource";
  check_required_name(out, at / "resource", target.resource(), is_dns_1035_label, "resource is required to be set");
  check_name_unless_empty(out, validation::string_field(at / "group", target.document().if_contains("group")),
                          is_dns_subdomain);
}

void check_migration_update(report& out, const json::object& body, const json::object& old) {
  const auto target = migration_view(body).spec().resource(), before = migration_view(old).spec().resource();
  if (target.group() != before.group() || target.resource() != before.resource())
    out.invalid(spec_at, body.if_contains("spec"), immutable);
}

void check_migration_status(report& out, const json::object& body, const json::object& old) {
  constexpr field_path version_at("status.resourceVersion"), conditions_at("status.conditions");
  const auto status = migration_view(body).status(), before = migration_view(old).status();
  const auto version = status.resource_version();
  if (version.starts_with('0') || version.find_first_not_of("0123456789") != std::string_view::npos)
    out.invalid(version_at, version, "resource version is not well formed: " + std::string(version));
  check_conditions(out, conditions_at, &status.conditions().document());
  if (!before.resource_version().empty() && before.resource_version() != version)
    out.invalid(version_at, version, immutable);

  const auto* shown = status.document().if_contains("conditions");
  const bool succeeded = api::is_condition_true(status.conditions(), "Succeeded");
  const bool failed = api::is_condition_true(status.conditions(), "Failed");
  if (succeeded && failed)
    out.invalid(conditions_at, shown, "Both success and failed conditions cannot be true at the same time");
  if (!succeeded && api::is_condition_true(before.conditions(), "Succeeded"))
    out.invalid(conditions_at, shown, "Success condition cannot be set to false once it is true");
  if (!failed && api::is_condition_true(before.conditions(), "Failed"))
    out.invalid(conditions_at, shown, "Failed condition cannot be set to false once it is true");
}

json::value migration_resource_cell(const row& r) {
  const auto target = migration_view(r.body).spec().resource();
  return json::value(api::group_resource{std::string(target.group()), std::string(target.resource())}.text());
}

json::value migration_status_cell(const row& r) {
  for (const auto* type : {"Failed", "Succeeded", "Running"})
    if (api::is_condition_true(migration_view(r.body).status().conditions(), type)) return type;
  return "Unknown";
}

constexpr column migration_columns[] = {
    name_column,
    {"Resource", "string", "", 0, "Resource whose objects are rewritten.", migration_resource_cell},
    {"Status", "string", "", 0, "Whether the migration is running, has succeeded or has failed.",
     migration_status_cell},
};

} // namespace

kind storage_version_migration_kind() {
  return {.valid = {.always = check_migration, .update = check_migration_update, .status = check_migration_status},
          .columns = table_columns<migration_columns>};
}

} // namespace troupe::policies::kinds
