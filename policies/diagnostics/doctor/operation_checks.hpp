#pragma once
#include "policies/diagnostics/doctor/finding.hpp"

namespace troupe::policies::doctor {

/// States how many hosts can fail, from the response of /troupe/v1/store/tolerance.
[[nodiscard]] finding check_tolerance(const api::json::object& tolerance);

/// The responses of the routes under /troupe/v1/ that show operations. One that could not be read is empty.
struct operation_reports {
  api::json::object tolerance{}, settings{}, shards{}, components{}, upgrade{};
  std::string rotation{}; ///< The arguments of `troupe rotate` that finish a rotation, or empty
};
/// Returns a warning for each unfinished operation.
[[nodiscard]] findings unfinished_operations(const operation_reports& reports);

} // namespace troupe::policies::doctor
