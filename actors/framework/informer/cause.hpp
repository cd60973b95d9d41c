#pragma once
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/informer/interface.hpp"

// An update can have changes of many traces, so it is sent untraced. Subscribers look up the cause of each change.
namespace troupe::actors::informer {

/// The key in the cause table of the write that produced this version of an object, or of the object's removal. It is
/// the same on all hosts, and for a partial object. Any version of an object gives the key of its removal.
[[nodiscard]] std::uint64_t change_key(const api::object& object, bool removed);
[[nodiscard]] std::uint64_t change_key(const change& changed);
/// The key of a cause that applies only to the copy of a change that is sent to `process`.
[[nodiscard]] std::uint64_t delivery_key(std::uint64_t key, const caf::node_id& process);

/// Returns an empty context if the change is not traced. Coalesced changes have the cause of the last one.
[[nodiscard]] tracing::context cause_of(const change& changed);
/// The cause of the last traced change.
[[nodiscard]] tracing::context last_cause_in(const update& received);
/// The cause of the write that produced this version.
[[nodiscard]] tracing::context cause_of(const api::object& object);

/// Records a span for each traced change, and makes it the cause that later actors find. `name` is a literal.
void trace_changes(const update& published, const char* name);

} // namespace troupe::actors::informer
