#pragma once
#include <chrono>
#include <cstdint>
#include <string_view>

/// A write without a resourceVersion is repeated until it wins against other writers or its request times out.
namespace troupe::policies::pipeline {

/// How long to repeat a write, given the request's `timeout` option.
[[nodiscard]] std::chrono::nanoseconds retry_timeout(std::string_view option);

/// How long to wait after `conflicts` lost attempts. The first `immediate` retries do not wait.
[[nodiscard]] std::chrono::microseconds conflict_backoff(int conflicts, int immediate, std::uint64_t random);

} // namespace troupe::policies::pipeline
