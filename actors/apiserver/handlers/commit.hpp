#pragma once
#include "actors/apiserver/worker.hpp"

namespace troupe::actors::apiserver {

using on_written = std::function<void(std::int64_t revision)>;

/// One transaction of the intent and the operation's side writes; a lost race starts the operation again. Side writes
/// of types in another shard go first: if the write then fails, the controller that counts corrects them.
void commit(worker_state& w, const operation_ptr& op, write_intent intent, on_written then);

} // namespace troupe::actors::apiserver
