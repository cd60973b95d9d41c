#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/strategy/context.hpp"
#include <string_view>

namespace troupe::policies::strategy {

namespace json = api::json;

/// What a kind adds to the common preparation. Null: nothing.
struct hooks {
  void (*create)(api::json::object& body, const context& ctx) = nullptr;
  void (*update)(std::string_view subresource, api::json::object& body, const api::json::object& old,
                 const context& ctx) = nullptr;
};

/// Copies a field from `from`, or removes it if `from` does not have it.
void take(json::object& body, const json::object& from, std::string_view name);
/// Whether a field is equal in both documents, ignoring empty values. Compare structs with `schema::equal_at`.
[[nodiscard]] bool same(const json::object& a, const json::object& b, std::string_view name);

/// What a new object must not carry: fails with 500 for a resourceVersion, in Kubernetes' words.
[[nodiscard]] api::result<void> check_creatable(const api::json::object& body);

/// Prepares a decoded, defaulted and admitted object for its first write: system fields (uid, creationTimestamp, name
/// from generateName), initial status and generation as `type` says, and what the kind fills in. Validate afterwards.
/// Service addresses are `allocate_service`'s part (service_allocator.hpp), which comes after this one.
void prepare_for_create(const schema::descriptor& type, const hooks& kind, api::json::object& body, const context& ctx);

/// Prepares the new version of a stored object: keeps system fields and, by subresource, the part that this path may
/// not write ("" keeps status, "status" keeps all but status, "finalize", "resize", "ephemeralcontainers", "approval"
/// likewise), then counts the generation. `body` has already been decoded and defaulted. Validate afterwards.
void prepare_for_update(const schema::descriptor& type, const hooks& kind, std::string_view subresource,
                        api::json::object& body, const api::json::object& old, const context& ctx);

/// True if writing `body` would change nothing but `metadata.managedFields` times and `resourceVersion`, so that the
/// write can be answered without one.
[[nodiscard]] bool unchanged(const schema::descriptor& type, const api::json::object& body,
                             const api::json::object& old);

} // namespace troupe::policies::strategy
