#pragma once
#include "policies/diagnostics/chaos/app/targets.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::chaos::app {

struct starter_scenario {
  api::json::object document{};
  std::vector<std::string> notes{};    ///< What the user should review or add.
  std::vector<std::string> warnings{}; ///< The notes that describe probable errors in the application.
};

/// Derives a first scenario from the workloads, Services and NetworkPolicies among `objects`, which need a `kind`.
/// `app` becomes the scenario's `app`, and its `namespace` applies to objects without one.
[[nodiscard]] error_or<starter_scenario> derive_scenario(const object_list& objects, const api::json::object& app);

} // namespace troupe::policies::chaos::app
