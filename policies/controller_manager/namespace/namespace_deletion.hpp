#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/framework/controller/plan.hpp"
#include <string>
#include <vector>

namespace troupe::policies::controllers {

/// What the servers of API services may keep in namespaces. No informer shows it.
struct remote_content {
  struct type {
    api::group_resource name;
    std::string version;
  };
  std::vector<type> types;             ///< that can be listed and deleted, each in its preferred version
  std::vector<std::string> unanswered; ///< group versions whose types are not known: "example.com/v1"
};

/// The groups of metrics have no objects, so a dead adapter holds no namespace up.
[[nodiscard]] remote_content remote_content_of(const schema::registry& types);

/// All objects of one namespaced type.
struct namespaced_type {
  api::group_resource type;
  const api::object_table* objects = nullptr;
};

struct namespace_deletion_view {
  const api::object_table& namespaces;
  /// Every type whose objects lie in namespaces and can be deleted as a collection; events and pods included.
  const std::vector<namespaced_type>& types;
  remote_content remote = {};
};

/// Empties a namespace that is being deleted and then takes the finalizer "kubernetes" away. Tells in conditions what
/// is left. The content counts as gone only when a plan after the last removal still finds none, because a view of one
/// type may lag behind the namespace's. The servers of API services are asked; one that does not answer is waited for.
[[nodiscard]] plan plan_namespace_deletion(const namespace_deletion_view& view, const api::object_key& key,
                                           api::time_point now);

} // namespace troupe::policies::controllers
