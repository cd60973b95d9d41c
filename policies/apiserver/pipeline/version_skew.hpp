#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/error.hpp"

/// Finds the values that the API servers, controllers and schedulers of Troupe 0.1.0 would misread.
namespace troupe::policies::pipeline {

struct newer_feature {
  std::string_view name{};
  /// Only values that 0.1.0 rejects too are rejected, so an upgrade breaks no manifest. The others get a warning.
  bool is_rejected{};
  bool operator==(const newer_feature&) const = default;
};

/// Returns the features that a built-in object starts to use. `old` is null for a new object.
[[nodiscard]] std::vector<newer_feature> added_features(std::string_view kind, const api::json::object& body,
                                                        const api::json::object* old);

/// Fails if the control plane does not support these features yet. Offline hosts count too.
[[nodiscard]] error_or<> check_control_plane_upgraded(const std::vector<cluster::node_record>& hosts);

} // namespace troupe::policies::pipeline
