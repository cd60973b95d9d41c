#pragma once
#include "policies/text/error.hpp"
#include <string>
#include <sys/types.h>
#include <vector>

/// `thread` is the kernel's ID of another thread of this process. The thread may have exited.
namespace troupe::net::process {

/// Whether the thread runs, or waits only for a CPU.
[[nodiscard]] bool is_runnable(pid_t thread);

/// Returns the frames, innermost first, as "FUNCTION (FILE+0xOFFSET)". The frames of a stripped file have no function.
/// It interrupts the thread with SIGURG, and blocks for at most 17 seconds. If the signal could make the thread's
/// system call fail, it returns an error that names the call instead. Actors must poll in a loop or with `poll_for`.
[[nodiscard]] error_or<std::vector<std::string>> stack_of(pid_t thread);

} // namespace troupe::net::process
