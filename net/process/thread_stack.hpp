#pragma once
#include "policies/text/error.hpp"
#include <pthread.h>
#include <string>
#include <vector>

namespace troupe::net::process {

/// Returns the frames of another thread, innermost first, as "FUNCTION (FILE+0xOFFSET)". The frames of a stripped file
/// have no function. It interrupts the thread with SIGURG, and blocks for at most three seconds. The thread must not
/// exit during the call.
[[nodiscard]] error_or<std::vector<std::string>> stack_of(pthread_t thread);

} // namespace troupe::net::process
