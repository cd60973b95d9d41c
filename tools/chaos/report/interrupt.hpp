#pragma once

namespace troupe::tools::chaos {

/// From now on SIGINT and SIGTERM end a run early, with its verdict and report; the second signal ends the process.
void catch_interrupts();
[[nodiscard]] bool interrupted() noexcept;

} // namespace troupe::tools::chaos
