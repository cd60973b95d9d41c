#pragma once
#include "policies/api/schema/registry.hpp"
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

} // namespace troupe::policies::controllers
