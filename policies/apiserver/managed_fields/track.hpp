#pragma once
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/managed_fields/entries.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::managed_fields {

class conversion_cache;

/// Who writes an object, and on which way.
struct author {
  std::string manager;
  std::string subresource; ///< empty for the object itself
  api::time_point now;
};

/// Notes in `metadata.managedFields` of `body` who owns what after a create, an update or a patch that is no apply.
/// `live` is what it is written over, null for a new object. Both are in the stored version. Objects that have no
/// entries get none before somebody applies them; a body with `[]` or `[{}]` takes them away.
/// Without `conversions`, all versions of a custom resource have the same fields.
void track(const author& by, const schema::descriptor& type, const json::object* live, json::object& body,
           conversion_cache* conversions = nullptr);

// Names for the managers of writes that do not say one.

/// The program in a User-Agent: `kubectl/v1.36 (…)` is kubectl. Without what cannot be printed, at most 128 bytes.
[[nodiscard]] std::string manager_of_agent(std::string_view user_agent);
/// The part of Kubernetes that acts under this user inside the program: `system:node:n1` is a kubelet.
[[nodiscard]] std::string manager_of_component(std::string_view user);

/// Returns `name` as managed fields record it: valid UTF-8 of at most 128 bytes.
[[nodiscard]] std::string stored_manager(std::string_view name);

} // namespace troupe::policies::managed_fields
