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

/// Returns the container's CDI devices, followed by those in its `cdi.k8s.io/` annotations, each once. Only device
/// plugins set these annotations. Those of the pod must never be used, because any user can write them.
[[nodiscard]] std::vector<std::string> requested_cdi_devices(const container_config& container);

/// Adds devices of the Container Device Interface (version 0.8) to the configuration of a container: what their
/// descriptions say of variables, device nodes, mounts, hooks and groups. Later descriptions go before earlier ones.
/// Fails with a text for the user if a device is in none of them.
[[nodiscard]] error_or<> add_cdi(api::json::object& spec, const std::vector<std::string>& names,
                                 std::span<const api::json::value> descriptions, const device_finder& find);

} // namespace troupe::policies::oci
