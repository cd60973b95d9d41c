#pragma once
#include "actors/diagnostics/chaos/means.hpp"
#include "policies/text/error.hpp"

/// A helper process, `command disturb`, injects and undoes each fault on a pod. The node first records the fault in
/// /run, which lasts as long as the pod's processes and network, and locks the record while the fault is active. An
/// unlocked record therefore belongs to a fault that may not have been undone. These functions block.
namespace troupe::actors::chaos {

[[nodiscard]] error_or<means::end_function> start_fault_process(const std::string& instance,
                                                                const std::vector<std::string>& command,
                                                                const policies::chaos::app::order& fault);

/// Undoes the faults of all unlocked records. After an error, the record stays for the next call.
[[nodiscard]] error_or<> undo_abandoned_faults(const std::string& instance, const std::vector<std::string>& command);

} // namespace troupe::actors::chaos
