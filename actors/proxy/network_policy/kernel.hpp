#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/proxy/network_policy/messages.hpp"
#include "net/policy_table/commands.hpp"
#include <string>
#include <vector>

namespace troupe::actors::network_policy {

/// Of the actor that programs the packet filter of this network namespace.
[[nodiscard]] kernel_maker real_kernel(environment_ptr env, const net::policy_table::table_config& config);

/// Removes the table of a stopped instance. Blocks; fine if there is none. What could not be removed.
[[nodiscard]] std::vector<std::string> purge(const std::string& instance);

} // namespace troupe::actors::network_policy
