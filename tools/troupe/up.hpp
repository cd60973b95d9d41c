#pragma once
#include "tools/troupe/settings.hpp"
#include <string>
#include <vector>

namespace troupe::tools {

/// `troupe up`: starts the cluster's first node and runs until a signal ends it; the exit status. `arguments` are those
/// of the program, to start it again in the background.
[[nodiscard]] int run_up(start_settings settings, const std::vector<std::string>& arguments);

} // namespace troupe::tools
