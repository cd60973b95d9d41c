#pragma once
#include "policies/api/json.hpp"
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace troupe::actors::runtime {

/// Adds devices that this machine describes in /etc/cdi and /var/run/cdi to the configuration of a container.
[[nodiscard]] tl::expected<void, std::string> add_cdi_devices(api::json::object& spec,
                                                              const std::vector<std::string>& names);

} // namespace troupe::actors::runtime
