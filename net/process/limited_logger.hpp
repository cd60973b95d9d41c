#pragma once
#include <chrono>
#include <memory>
#include <spdlog/logger.h>

namespace troupe::net::process {

/// Returns a logger that truncates and rate-limits messages before any of its sinks gets them. It reports the numbers
/// of suppressed lines after `report_delay`, or when it is flushed. Debug and trace lines are only truncated, because
/// the administrator has asked for all of them.
[[nodiscard]] std::shared_ptr<spdlog::logger>
limited_logger(spdlog::sink_ptr sink, std::chrono::milliseconds report_delay = std::chrono::seconds(10));

} // namespace troupe::net::process
