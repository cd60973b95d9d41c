#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/spec.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <span>
#include <string>
#include <vector>

namespace troupe::policies::oci {

/// A device node of the machine as the kernel describes it.
using device_finder = std::function<error_or<device_node>(const device&)>;

/// Adds devices of the Container Device Interface (version 0.8) to the configuration of a container: what their
/// descriptions say of variables, device nodes, mounts, hooks and groups. Later descriptions go before earlier ones.
/// Fails with a text for the user if a device is in none of them.
[[nodiscard]] error_or<> add_cdi(api::json::object& spec, const std::vector<std::string>& names,
                                 std::span<const api::json::value> descriptions, const device_finder& find);

} // namespace troupe::policies::oci
