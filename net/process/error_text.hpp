#pragma once
#include "net/process/process.hpp"

namespace troupe::net::process {

/// Returns why a command failed, with the end of its output, or an empty string if it succeeded.
[[nodiscard]] std::string error_of(const outcome& result);

} // namespace troupe::net::process
