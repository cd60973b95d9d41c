#pragma once
#include <string>

namespace troupe::actors::metrics {

/// What this process uses, under the names of Prometheus' client libraries: process_cpu_seconds_total and its siblings.
[[nodiscard]] std::string process_page();

} // namespace troupe::actors::metrics
