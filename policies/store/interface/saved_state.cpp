#include "policies/store/interface/saved_state.hpp"
#include "policies/framework/mutations.hpp"

namespace troupe::policies::cluster {

replica_action action_for(replica_facts replica) {
  if (replica.present) return replica_action::open;
  if (mutations::active(mutations::bug::emptied_voter)) return replica_action::create;
  return replica.created_before ? replica_action::reject : replica_action::create;
}

} // namespace troupe::policies::cluster
