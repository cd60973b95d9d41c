#pragma once
#include "net/process/process.hpp"

namespace troupe::actors::runtime {

/// Makes conmon load journal_stub.c instead of libsystemd, from descriptor 4. It changes nothing if conmon is linked
/// statically, needs more of libsystemd, or may not load the stub. Blocks while it checks a new conmon binary.
void preload_journal_stub(net::process::launch& conmon);

} // namespace troupe::actors::runtime
