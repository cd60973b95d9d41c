#pragma once
#include "tools/troupe/settings.hpp"
#include <string>
#include <sys/types.h>
#include <vector>

/// The node of a machine as a service of systemd.
namespace troupe::tools {

/// `troupe service`: starts whatever belongs into the data directory and runs until a signal ends it; the exit status.
/// A node that was started by hand ends, and its containers run on in this one's care.
[[nodiscard]] int run_service(start_settings settings, const std::vector<std::string>& arguments);

/// Tells systemd to stop the unit that runs the node of an instance, if one does; waits for its end.
void stop_unit(const std::string& instance);

/// Stops the process if it still holds the lock of the data directory, with SIGKILL if necessary. False if it remains.
[[nodiscard]] bool stop_process(pid_t pid, const std::string& data_dir);

} // namespace troupe::tools
