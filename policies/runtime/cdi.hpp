#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/spec.hpp"
#include <functional>
#include <span>
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace troupe::policies::oci {

/// A device node of the machine as the kernel describes it.
using device_finder = std::function<tl::expected<device_node, std::string>(const device&)>;

/// Adds devices of the Container Device Interface (version 0.8) to the configuration of a container: what their
/// descriptions say of variables, device nodes, mounts, hooks and groups. Later descriptions go before earlier ones.
/// Fails with a text for the user if a device is in none of them.
[[nodiscard]] tl::expected<void, std::string> add_cdi(api::json::object& spec, const std::vector<std::string>& names,
                                                      std::span<const api::json::value> descriptions,
                                                      const device_finder& find);

} // namespace troupe::policies::oci
