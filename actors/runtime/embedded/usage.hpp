#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/runtime/backend.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::runtime {

/// What running containers use, and their pods as a whole, by the accounts of their control groups.
[[nodiscard]] std::vector<container_usage> usage_of(const cgroups& groups, const environment& env,
                                                    const std::vector<sandbox_record>& sandboxes,
                                                    const std::vector<container_record>& containers, detail wanted);

/// Fails if the pod or one of these containers uses more memory than its new limit, which would cause an OOM kill.
[[nodiscard]] error_or<> check_memory_limits(const cgroups& groups, const sandbox_record& pod,
                                             const std::vector<container_record>& containers);

} // namespace troupe::actors::runtime
