#pragma once
#include "actors/store/interface/peer.hpp"

namespace troupe::actors::store {

/// A short way between members of the store in different processes, past CAF's network layer: a write waits for two
/// messages between hosts, and CAF's way costs two changes of threads at either end. Thread safe.
class channels {
public:
  virtual ~channels() = default;
  /// From now on messages of other processes may reach this member, until it ends.
  virtual void open(const member_actor& member) = 0;
  /// False: no channel leads there, and the message has to take the usual way. It may get lost on either. One that may
  /// wait goes with the next, or a few milliseconds later.
  [[nodiscard]] virtual bool carry(const member_actor& to, const storage::raft::envelope& message, bool may_wait) = 0;
};

} // namespace troupe::actors::store
