#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/store/member/proposals.hpp"

namespace troupe::actors::store {

/// Extends the `history_chain` once in each term that this member leads. A store without the chain's key is unaffected.
class history_recorder {
public:
  history_recorder(replica& member, const store_config& config, environment& env, proposal_queue& proposals)
      : member_(member), config_(config), env_(env), proposals_(proposals) {}

  void role_changed(bool is_leader);
  /// Notices the creation of the key.
  void applied(const std::vector<mvcc::event>& events);
  /// Proposes the extended chain if that is due. Call it again later, because the log may reject the proposal.
  void record();

private:
  enum class phase : std::uint8_t { done, due, awaiting_key };

  replica& member_;
  const store_config& config_;
  environment& env_;
  proposal_queue& proposals_;
  phase phase_ = phase::done;
  raft::log_index inherited_; ///< The last entry of an earlier term
};

} // namespace troupe::actors::store
