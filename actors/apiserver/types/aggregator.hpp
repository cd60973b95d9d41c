#pragma once
#include "actors/apiserver/outbound/messages.hpp"
#include "actors/apiserver/types/types.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>

namespace troupe::actors::types {

using aggregator_actor = caf::typed_actor<
    /// APIServices have changed.
    caf::reacts_to<changed_atom, shared<informer::update>>>;

/// Asks the server of each APIService what it has, tells `types`, and says in the APIService whether it answered. Each
/// control-plane node does so for itself: it passes requests on only to those that it reaches.
struct aggregator_state {
  static inline const char* name = "aggregator";
  using self_pointer = stateful<aggregator_state, aggregator_actor::base>*;
  explicit aggregator_state(self_pointer s) : self(s) {}

  struct entry {
    policies::schema::remote_group known;
    std::uint64_t round = 0; ///< dates the timer and the answer of a check
    unsigned failures = 0;
    std::shared_ptr<metrics::cell> unavailable;
    std::map<std::string, std::shared_ptr<metrics::cell>> outages; ///< By reason
  };

  void changed(const informer::update& u);
  task<> check(std::string service);
  void checked(const std::string& service, const outbound::answer& got);
  void write_status(const api::object& service, const policies::controllers::condition_change& available);
  task<> send_status(std::string service, shared<apiserver::call> update);
  void check_again(const std::string& service, caf::timespan delay);
  void publish();

  self_pointer self;
  environment_ptr env;
  types_actor types;
  apiserver::apiserver_actor api;
  outbound::outbound_actor outside;
  std::map<std::string, entry> all;
  std::uint64_t rounds = 0;
};

aggregator_actor::behavior_type aggregator(aggregator_state::self_pointer self, environment_ptr env,
                                           directory::directory_actor directory, types_actor types);

} // namespace troupe::actors::types
