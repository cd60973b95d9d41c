#pragma once
#include "actors/cluster/join/registry.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/store/interface/interface.hpp"
#include "net/certificates/random.hpp"
#include "policies/text/error.hpp"
#include <caf/event_based_actor.hpp>
#include <functional>
#include <string>
#include <vector>

namespace troupe::actors::join {

struct beacon_config {
  std::uint64_t node_id = 1;              ///< of this process; its address comes first in answers
  std::string token_id, token_secret;     ///< with which nodes join that have found the cluster
  caf::timespan timeout{std::chrono::seconds(5)}, retry_delay{std::chrono::seconds(1)};
};

/// Takes where API servers are, the own one first.
using address_publisher = std::function<void(std::vector<std::string>)>;
/// Begins to listen; the error is a sentence.
using beacon_starter = std::function<error_or<address_publisher>()>;

using beacon_actor = caf::typed_actor<
    /// The node records have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

struct beacon_state {
  static inline const char* name = "beacon";
  using self_pointer = stateful<beacon_state, beacon_actor::base>*;
  explicit beacon_state(self_pointer s) : self(s) {}

  void nodes_changed(const node_list& nodes);
  /// The next step to a beacon that answers: the token, then the socket.
  void go_on();
  task<> ensure_token();
  void tell();
  void retry();

  self_pointer self;
  beacon_config config;
  environment_ptr env;
  net::certificates::random_source random;
  beacon_starter start;
  store::store_actor store;           ///< null while there is none
  bool token_there = false;           ///< nobody is told of a cluster that would not let him in
  address_publisher publish;          ///< null while nothing listens
  std::vector<std::string> addresses; ///< of API servers
  std::uint64_t attempt = 0;          ///< number of the newest; what older ones hear is void
};

/// `beacon(self, env, directory, config, random, start)`: lets the nodes that know the secret find the cluster. One on
/// each control-plane node that was given the secret; they share nothing but the token in the store, which whoever
/// comes first makes. It lets in workers, any number, for ever; who deletes it has it back at the next start.
beacon_actor::behavior_type beacon(beacon_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, beacon_config config,
                                   net::certificates::random_source random, beacon_starter start);

} // namespace troupe::actors::join
