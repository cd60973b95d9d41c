#pragma once
#include <chrono>
#include <string>

namespace troupe::tools::upgrade {

/// Is set in the environment of a node that runs on trial.
inline constexpr const char* on_trial_variable = "TROUPE_UPGRADE_ON_TRIAL";

/// Runs the node with another binary as a child process until it is ready, and stops it again. Throws a `command_error`
/// if that fails. Returns false if an administrator stopped the node meanwhile, so that it must stay stopped.
[[nodiscard]] bool run_trial(const std::string& binary, std::chrono::seconds timeout);

} // namespace troupe::tools::upgrade
