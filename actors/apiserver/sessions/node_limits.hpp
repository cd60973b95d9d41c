#pragma once
#include "actors/framework/streams/interface.hpp"
#include "policies/text/encoding.hpp"

/// A session does not rely on a node to respect its credit.
namespace troupe::actors::apiserver {

/// A session ends if it receives more output before its client is ready.
inline constexpr std::size_t early_output_max = std::size_t{4} * streams::initial_credit;

/// Adds a part of the status channel, which clients print. Text beyond 64 KiB is cut off.
inline void append_node_status(std::string& status, std::string_view part) {
  constexpr std::size_t status_bytes_max = std::size_t{64} << 10;
  status += troupe::text::first_bytes(part, status_bytes_max - status.size());
}

} // namespace troupe::actors::apiserver
