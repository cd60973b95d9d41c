#pragma once
#include <cstddef>
#include <spdlog/common.h>

namespace troupe::net::process {

/// Returns a sink that writes to the descriptor on its own thread, so that a hung disk or a stalled reader does not
/// block the callers. While `bytes_max` are waiting it drops lines, and it logs their number later. Flushing or
/// destroying it waits for up to two seconds. A forked child must not use it.
[[nodiscard]] spdlog::sink_ptr queued_log_sink(int descriptor, std::size_t bytes_max = 1 << 20);

/// Sends the process's log to standard error through such a sink, unless that is a terminal. Call it once.
void log_to_standard_error();

/// Call it before `exec` or `_Exit`, and before output that must follow the log.
void flush_process_log();

} // namespace troupe::net::process
