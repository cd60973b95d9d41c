#pragma once
#include "policies/api/schema/registry.hpp"
#include <map>

namespace troupe::policies::controllers {

/// A resource of an API service that takes part in garbage collection.
struct remote_type {
  api::group_resource resource{};
  std::string version{}, kind{};
  bool namespaced = false;
  bool operator==(const remote_type&) const = default;
};
using remote_types = std::map<api::group_resource, remote_type>;

/// Returns each resource that supports get, list, watch and delete, in its preferred version. The `known` types of an
/// unavailable API service are kept, because their objects still exist.
[[nodiscard]] remote_types collectable_remote_types(const schema::registry& types, const remote_types& known);

/// Copies the fields that the garbage collector reads, and adds the kind, which the items of a list lack.
[[nodiscard]] api::object_ptr ownership_metadata(const remote_type& type, const api::object& object);

} // namespace troupe::policies::controllers
