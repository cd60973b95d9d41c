#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/proxy/network_policy/messages.hpp"
#include <string>
#include <vector>

namespace troupe::actors::network_policy {

/// Of the actor that programs the packet filter of this network namespace.
[[nodiscard]] kernel_maker real_kernel(environment_ptr env, const std::string& instance, const std::string& pod_cidr,
                                       const std::string& dns_address);

/// Removes the table of a stopped instance. Blocks; fine if there is none. What could not be removed.
[[nodiscard]] std::vector<std::string> purge(const std::string& instance);

} // namespace troupe::actors::network_policy
