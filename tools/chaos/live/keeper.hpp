#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include "tools/chaos/live/state.hpp"
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::tools::chaos::live {

/// Where the runs of this machine say what they have made.
inline constexpr const char* state_folder = "/run/troupe-chaos";
[[nodiscard]] std::string state_file(const std::string& id);
/// In one step: whoever reads the file sees the state before or after. The error is a sentence.
[[nodiscard]] error_or<> write_state(const run_state& s);

/// The name that a data directory's node has in the kernel; empty if there is none yet.
[[nodiscard]] std::string instance_in(const std::string& data_dir);

/// Removes the cgroups of the nodes in the subdirectories of `folder`, which outlive their namespaces. Returns the
/// errors.
[[nodiscard]] std::vector<std::string> remove_cgroups(const std::string& folder);

[[nodiscard]] process_mark own_mark();
[[nodiscard]] bool runs(const process_mark& p);

/// Ends all processes of the run, and removes its mounts, namespaces, files and at last its state. What was there, in
/// sentences; what could not be removed is in the error.
[[nodiscard]] error_or<std::vector<std::string>> clear(const run_state& s);

/// Waits for the end of its input, which is that of the run, however it came, and clears up. Answers an exit status.
[[nodiscard]] int keep(const std::string& file);
/// Clears up after runs whose harness does not run any more. Returns the exit status.
/// JSON and YAML output also contains the members of `document`.
[[nodiscard]] int heal(const std::string& format, api::json::object document);

/// Makes the process that has started this one stand still for so long; a process can't wake itself. Ends with it,
/// whatever comes first. Answers an exit status.
[[nodiscard]] int hold(std::int64_t pid, std::uint64_t ms);

} // namespace troupe::tools::chaos::live
