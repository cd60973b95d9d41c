#pragma once
#include "policies/runtime/interface/cgroup.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <functional>
#include <string>
#include <string_view>

namespace troupe::policies::metrics {

/// The text of a file of one control group; empty if there is none. The controller names the hierarchy of version 1.
using group_reader = std::function<std::string(std::string_view controller, std::string_view file)>;

/// What a control group used, from the files that the wanted detail needs.
[[nodiscard]] usage usage_of_group(oci::cgroup_version version, const group_reader& read, detail wanted);

/// A file like `cpu.pressure` or `/proc/pressure/cpu`.
[[nodiscard]] pressure parse_pressure(std::string_view text);

/// The interfaces in a text like `/proc/net/dev`, without loopback.
[[nodiscard]] std::vector<interface_usage> parse_interfaces(std::string_view text);

} // namespace troupe::policies::metrics
