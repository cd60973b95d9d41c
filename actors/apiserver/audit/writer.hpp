#pragma once
#include "actors/apiserver/audit/journal.hpp"
#include "actors/apiserver/audit/log_file.hpp"

namespace troupe::actors::audit {

/// Spawns the actor that moves events from the journal to the sink. It has a thread of its own, so a slow disk loses
/// events but delays no request. It writes the remaining events when it is stopped.
[[nodiscard]] writer_actor spawn_writer(caf::local_actor& parent, const environment& env, journal_ptr source,
                                        std::shared_ptr<line_sink> sink);

} // namespace troupe::actors::audit
