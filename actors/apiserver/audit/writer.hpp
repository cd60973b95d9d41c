#pragma once
#include "actors/apiserver/audit/journal.hpp"
#include "actors/apiserver/audit/log_file.hpp"
#include "actors/framework/base/spawn.hpp"

namespace troupe::actors::audit {

/// Writes what waits in the journal. It may wait for a disk, so it has a thread of its own (`spawn_blocking`), and
/// nobody waits for it.
struct writer_state {
  static inline const char* name = "audit";
  using self_pointer = stateful<writer_state>*;
  explicit writer_state(self_pointer s) : self(s) {}
  void write();

  self_pointer self;
  journal_ptr from;
  std::shared_ptr<line_sink> to;
  std::uint64_t written = 0, told = 0; ///< events; of the lost ones those that the program's log tells of
  api::time_point told_at{};
};

/// `writer(self, from, to)`.
caf::behavior writer(writer_state::self_pointer self, journal_ptr from, std::shared_ptr<line_sink> to);

} // namespace troupe::actors::audit
