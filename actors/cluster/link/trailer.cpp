#include "actors/cluster/link/trailer.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/store/interface/causes.hpp"
#include "actors/store/interface/messages.hpp"
#include "storage/mvcc/codec.hpp"
#include <algorithm>
#include <caf/actor_control_block.hpp>
#include <caf/message.hpp>

// A host sends trailers only after the peer has set a header flag, which older releases ignore. The causes of a Raft
// message precede it in a frame for actor 0, which they also ignore. Causes travel with their message, because a
// broadcast would hide a slow link and show all traces to workers.
//
// A worker's trailer has at most 256 bytes, or the link is closed. Its causes are ignored, and its context is accepted
// only for a trace that the server records.

namespace troupe::actors::link {

namespace {

void write_trace_context(storage::mvcc::writer& out, const tracing::context& cause) {
  out.number(cause.trace.high);
  out.number(cause.trace.low);
  if (!cause) return;
  out.number(cause.span);
  out.number(static_cast<std::uint64_t>(cause.caused_ns));
  out.number(cause.age);
  out.number(cause.sampled ? 1 : 0);
}

tracing::context read_trace_context(storage::mvcc::reader& in, std::int64_t now_ns) {
  // Arithmetic on times and ages must not overflow.
  constexpr std::uint64_t time_max = std::uint64_t{1} << 61, age_max = 1U << 15;
  tracing::context cause;
  cause.trace.high = in.number();
  cause.trace.low = in.number();
  if (!cause) return cause;
  cause.span = in.number();
  cause.caused_ns = static_cast<std::int64_t>(std::min(in.number(), time_max));
  cause.age = static_cast<std::uint16_t>(std::min(in.number(), age_max));
  cause.sampled = (in.number() & 1U) != 0;
  cause.arrived_ns = std::max<std::int64_t>(now_ns, 1);
  return cause;
}

/// Returns the payload of a message `(atom, shared<T>)`, or null.
template <class T> const T* shared_payload_of(const caf::message& content) {
  if (content.size() != 2 || !content.match_element<shared<T>>(1)) return nullptr;
  return content.get_as<shared<T>>(1).pointer().get();
}

} // namespace

std::string encode_trailer(const trailer& sent) {
  std::string encoded;
  storage::mvcc::writer out(encoded);
  out.number(sent.sender);
  out.text(sent.sender_kind);
  write_trace_context(out, sent.cause);
  out.number(sent.changes.size());
  for (const auto& each : sent.changes) {
    out.number(each.key);
    write_trace_context(out, each.cause);
  }
  return encoded;
}

std::optional<trailer> decode_trailer(std::string_view encoded, std::int64_t now_ns) {
  storage::mvcc::reader in(encoded);
  trailer result;
  result.sender = in.number();
  result.sender_kind = in.text();
  result.cause = read_trace_context(in, now_ns);
  result.changes.resize(std::min(in.count(), tracing::span_buffer::max_causes));
  for (auto& each : result.changes) {
    each.key = in.number();
    each.cause = read_trace_context(in, now_ns);
  }
  if (!in.ok()) return std::nullopt;
  return result;
}

std::vector<tracing::noted_cause> take_raft_causes(tracing::span_buffer& spans, std::uint64_t receiver,
                                                   const storage::raft::envelope& message) {
  std::vector<tracing::noted_cause> causes;
  for (const auto key : store::cause_keys(receiver, message))
    for (const auto& cause : spans.take_causes(key))
      causes.push_back({key, cause});
  return causes;
}

std::vector<tracing::noted_cause> causes_to_send(tracing::span_buffer& spans, const caf::actor_control_block& receiver,
                                                 const caf::message& content) {
  if (!spans.has_causes()) return {};
  if (const auto* message = shared_payload_of<storage::raft::envelope>(content))
    return take_raft_causes(spans, receiver.id(), *message);
  std::vector<tracing::noted_cause> causes;
  const auto include = [&](std::uint64_t key) {
    const auto common = spans.find_cause(key);
    if (!common) return;
    const auto own = spans.take_causes(informer::delivery_key(key, receiver.node()));
    causes.push_back({key, own.empty() ? common : own.back()});
  };
  if (const auto* batch = shared_payload_of<store::event_batch>(content))
    for (const auto& each : batch->events)
      include(store::event_key(each));
  if (const auto* batch = shared_payload_of<watch_cache::event_batch>(content))
    for (const auto& each : batch->events)
      if (each->after) include(informer::change_key(*each->after, each->type == watch_cache::event_type::removed));
  return causes;
}

} // namespace troupe::actors::link
