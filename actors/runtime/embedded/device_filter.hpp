#pragma once
#include "policies/text/error.hpp"
#include <string>

namespace troupe::actors::runtime {

/// Keeps the processes of a cgroup from opening a character device. Its other device rules stay.
/// `cgroup` is a directory of cgroup v2, or of the devices hierarchy of cgroup v1.
[[nodiscard]] error_or<> deny_character_device(const std::string& cgroup, int major, int minor);

} // namespace troupe::actors::runtime
