#pragma once
#include <cstdint>

namespace troupe::policies::inspection {

/// One run of a handler, without the message's content. The texts live as long as the process.
struct handled_message {
  const char* type = "";
  const char* sender_kind = "";
  std::uint64_t sender = 0;         ///< 0 if the sender is not an actor
  std::uint32_t sender_process = 0; ///< 0 for this process
  std::int64_t started_ns = 0, queue_ns = 0, handler_ns = 0;
};

} // namespace troupe::policies::inspection
