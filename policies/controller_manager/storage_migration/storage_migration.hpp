#pragma once
#include "policies/api/object.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/time.hpp"
#include <cstdint>
#include <string>
#include <tl/expected.hpp>

/// The decisions of the controller for StorageVersionMigrations. `definition` is the CRD of the migrated resource.
///
/// If a CRD's spec changes, its migration starts again. In Kubernetes, it succeeds without updating `storedVersions`.
namespace troupe::policies::storage_migration {

enum class phase : std::uint8_t { running, stalled, succeeded, failed };

struct failure {
  std::string message;
  bool permanent = false; ///< If false, the migration is retried.
};

[[nodiscard]] api::group_resource resource_of(const api::object& migration);
[[nodiscard]] bool is_finished(const api::object& migration);
/// Migrations of the same resource run one at a time, in this order.
[[nodiscard]] bool runs_before(const api::object& a, const api::object& b);

/// Returns the type in its storage version.
[[nodiscard]] tl::expected<const schema::descriptor*, failure>
target_of(const api::object& migration, const schema::registry& types, api::time_point now);
[[nodiscard]] std::string_view storage_version_of(const api::object& definition);

/// The position of a migration. It is saved in an annotation, so that the next leader can continue from it.
struct checkpoint {
  std::string pass{}; ///< Identifies the migration and the generation of the CRD.
  std::string continue_token{};
  std::int64_t objects = 0;
};

/// Returns the beginning if the CRD has changed, because earlier pages may then have another storage version.
/// `definition` is null for a built-in resource.
[[nodiscard]] checkpoint checkpoint_of(const api::object& migration, const api::object* definition);
[[nodiscard]] api::json::object checkpoint_patch(const api::object& migration, const checkpoint& position);

/// Returns the limit of the next list, given the last page.
[[nodiscard]] std::size_t next_page_size(std::size_t objects, std::size_t bytes);
/// Whether a rewrite that has failed with this HTTP status fails the migration.
[[nodiscard]] bool is_permanent(int status);

/// These return a merge patch for the status subresource, which is empty if there is nothing to change.
/// `revision` is that of a list, or 0 if there is none.
[[nodiscard]] api::json::object status_patch(const api::object& migration, phase next, std::string_view message,
                                             std::int64_t revision, api::time_point now);
[[nodiscard]] api::json::object definition_patch(const api::object& definition, std::string_view migration, phase next,
                                                 api::time_point now);

} // namespace troupe::policies::storage_migration
