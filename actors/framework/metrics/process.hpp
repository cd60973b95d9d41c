#pragma once
#include "actors/framework/base/memory.hpp"
#include "policies/api/json.hpp"
#include <optional>
#include <string>

namespace troupe::actors::metrics {

/// What this process uses, under the names of Prometheus' client libraries: process_cpu_seconds_total and its siblings.
[[nodiscard]] std::string process_page();

/// The memory of a process in bytes. A value is missing if it cannot be measured.
struct memory_usage {
  std::optional<std::int64_t> resident{}, anonymous{};
  std::optional<std::int64_t> heap{}; ///< Allocated and not freed. Only jemalloc reports it.
  std::vector<memory_entry> accounts{};
};

[[nodiscard]] memory_usage measure_memory();
/// Returns a node's result for `troupe inspect memory`. `budget` may be null.
[[nodiscard]] api::json::object memory_document(const memory_usage& usage, const memory_budget* budget);
/// Returns metrics in Prometheus' text format.
[[nodiscard]] std::string memory_page(const memory_usage& usage);

} // namespace troupe::actors::metrics
