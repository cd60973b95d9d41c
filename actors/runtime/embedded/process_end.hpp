#pragma once
#include "actors/runtime/embedded/io_thread.hpp"
#include <cstdint>
#include <functional>
#include <memory>

namespace troupe::actors::runtime {

/// Calls `ended` on the io thread when the process has ended, or at once if it is gone or out of sight. Nothing for pid
/// 0.
void tell_end(const std::shared_ptr<io_thread>& io, std::uint32_t pid, std::function<void()> ended);

} // namespace troupe::actors::runtime
