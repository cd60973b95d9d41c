#pragma once
#include "actors/framework/base/response.hpp"
#include "actors/store/interface/interface.hpp"
#include <chrono>

namespace troupe::actors::store {

/// Distinguishes a quiet watch from one whose member is cut off, with a linearizable read at each `interval`. It counts
/// reads and not time, so a process that was paused does not conclude that the quorum is lost.
class quorum_probe {
public:
  static constexpr std::chrono::seconds interval{2};

  /// Starts the next read. `member` is null if none is reachable. The probe must live as long as the actor.
  void tick(actor_core& self, const store_actor& member);
  /// Reports that another linearizable read has succeeded.
  void confirm() { unconfirmed_ = 0; }
  [[nodiscard]] bool confirmed() const { return unconfirmed_ == 0; }
  /// No read has succeeded for three intervals, which is several times as long as an election takes.
  [[nodiscard]] bool lost() const { return unconfirmed_ > 3; }

private:
  task<> read(actor_core& self, store_actor member);

  std::uint64_t unconfirmed_ = 0;
};

} // namespace troupe::actors::store
