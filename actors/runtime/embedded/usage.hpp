#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/runtime/backend.hpp"
#include "actors/runtime/embedded/cgroups.hpp"

namespace troupe::actors::runtime {

/// What running containers use, and their pods as a whole, by the accounts of their control groups.
[[nodiscard]] std::vector<container_usage> usage_of(const cgroups& groups, const environment& env,
                                                    const std::vector<sandbox_record>& sandboxes,
                                                    const std::vector<container_record>& containers, detail wanted);

} // namespace troupe::actors::runtime
