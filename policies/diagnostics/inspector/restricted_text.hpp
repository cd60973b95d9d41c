#pragma once
#include "policies/diagnostics/inspector/queries.hpp"
#include <compare>

/// Finds the outside text in the reports of nodes. The node that collects the reports applies this, so it also covers
/// nodes of earlier releases.
namespace troupe::policies::inspection {

struct read_permission {
  std::string verb, group, resource;
  std::string ns; ///< Empty for all namespaces

  auto operator<=>(const read_permission&) const = default;
};

struct restricted_text {
  api::json::string* value = nullptr; ///< Points into the reports.
  std::size_t public_bytes = 0;       ///< The length of its start that is Troupe's own text
  std::vector<read_permission> needs; ///< A reader needs all of these.
};

/// `results` has the encoded result of each node.
[[nodiscard]] std::vector<restricted_text> find_restricted_text(const inspector_query& query,
                                                                api::json::array& results);

/// Replaces the text with a note that names the missing permission.
void withhold(const restricted_text& found, const read_permission& missing);

} // namespace troupe::policies::inspection
