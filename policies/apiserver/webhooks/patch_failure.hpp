#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"

namespace troupe::policies::webhooks {

struct patch_failure {
  std::string text; ///< "add operation does not apply: /spec/a/b"
  bool of_test = false;
};

/// Why the JSON patch of a webhook or policy failed with that error, which names no operation.
[[nodiscard]] patch_failure why_not(const api::json::value& object, const api::json::value& operations,
                                    const api::status& error);

} // namespace troupe::policies::webhooks
