#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <string>

/// Transient slice units, through the system bus. The calls block until systemd has finished.
namespace troupe::net::systemd {

/// Starts the slice with these resource control properties, or updates them if it exists.
[[nodiscard]] error_or<> start_slice(const std::string& unit, const std::map<std::string, std::uint64_t>& properties);

/// Stops the slice and all units in it, which kills their processes. An unknown slice is no error.
[[nodiscard]] error_or<> stop_slice(const std::string& unit);

} // namespace troupe::net::systemd
