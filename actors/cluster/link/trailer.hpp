#pragma once
#include "actors/framework/base/span_buffer.hpp"
#include <caf/fwd.hpp>
#include <optional>
#include <string>

namespace troupe::storage::raft {
struct envelope;
} // namespace troupe::storage::raft

namespace troupe::actors::link {

/// The tracing data that accompanies a message on a link.
struct trailer {
  std::uint64_t sender = 0;
  std::string_view sender_kind{};
  tracing::context cause{};
  std::vector<tracing::noted_cause> changes{}; ///< The causes of the changes in the message
};

[[nodiscard]] std::string encode_trailer(const trailer& sent);
/// The result refers to `encoded`, and its contexts have arrived at `now_ns`. Ignores bytes after the known fields.
[[nodiscard]] std::optional<trailer> decode_trailer(std::string_view encoded, std::int64_t now_ns);

/// Returns the causes that the actor `receiver` needs for the changes in a message.
[[nodiscard]] std::vector<tracing::noted_cause>
causes_to_send(tracing::span_buffer& spans, const caf::actor_control_block& receiver, const caf::message& content);
/// Also removes them, because each is for one message.
[[nodiscard]] std::vector<tracing::noted_cause> take_raft_causes(tracing::span_buffer& spans, std::uint64_t receiver,
                                                                 const storage::raft::envelope& message);

} // namespace troupe::actors::link
