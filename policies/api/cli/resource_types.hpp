#pragma once
#include "policies/api/cli/text.hpp"

namespace troupe::policies::kubectl {

/// What discovery tells of one resource in one version.
struct resource_type {
  std::string group, version, plural, singular, kind;
  bool namespaced = false;
  words short_names{}, categories{}, verbs{};

  [[nodiscard]] std::string api_version() const { return group.empty() ? version : group + "/" + version; }
  /// "deployment.apps", as in front of a name.
  [[nodiscard]] std::string kind_name() const { return lower(kind) + (group.empty() ? "" : "." + group); }
  /// "deployments.apps"
  [[nodiscard]] std::string resource_name() const { return plural + (group.empty() ? "" : "." + group); }
  /// Of an object, or of the list without a name. The parts are not escaped.
  [[nodiscard]] std::string path(std::string_view ns, std::string_view name = {}) const;
};
/// In the server's order of preference.
using resource_types = std::vector<resource_type>;

/// Adds what an APIGroupDiscoveryList or an APIResourceList names.
void read_discovery(view document, resource_types& to);

/// "po", "pod", "Pods", "deploy.apps", "deployments.v1.apps"; null pointer if there is none.
[[nodiscard]] const resource_type* find_resource(const resource_types& all, std::string_view word);
[[nodiscard]] const resource_type* find_kind(const resource_types& all, std::string_view api_version,
                                             std::string_view kind);
/// Each resource once, in its preferred version.
[[nodiscard]] resource_types preferred_versions(const resource_types& all);

/// A line for each type, for the cache on disk. What is damaged reads as no types at all.
[[nodiscard]] std::string types_text(const resource_types& all);
[[nodiscard]] resource_types read_types(std::string_view text);

} // namespace troupe::policies::kubectl
