#pragma once
#include "policies/text/error.hpp"

namespace troupe {

/// Returns an empty string for success, so that one table can list valid and invalid inputs.
inline std::string message_or_empty(const error_or<>& result) {
  return result ? std::string() : result.error().message();
}

} // namespace troupe
