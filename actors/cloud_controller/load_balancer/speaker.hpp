#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "net/lan/presence.hpp"
#include "policies/cloud_controller/load_balancer/announcements.hpp"
#include "policies/text/error.hpp"
#include <caf/allowed_unsafe_message_type.hpp>

namespace troupe::actors::load_balancer {

using presence_maker = std::function<error_or<std::unique_ptr<net::lan::presence>>(net::lan::presence::listener)>;

struct speaker_config {
  std::string cluster_id, node_name;
  presence_maker open;
  caf::timespan settle = std::chrono::milliseconds(10); ///< changes that come within it are looked at together
  caf::timespan retry = std::chrono::seconds(10);       ///< after the network could not be opened
};

/// The networks of this machine, by the node's address.
[[nodiscard]] presence_maker real_presence(const std::string& node_ip);

/// Sends the advertisement and the announcements of one step of an election.
void publish(net::lan::presence& network, std::uint64_t node, const policies::load_balancer::election_step& step);

using advertised_atom = caf::atom_constant<caf::atom("advertised")>;

/// Follows Services, and also Nodes and EndpointSlices once a Service is announced.
using speaker_actor = informer::follower_actor::extend<
    /// Another node has advertised the addresses that it holds or releases.
    caf::reacts_to<advertised_atom, net::lan::advertisement>>;

struct speaker_state {
  static inline const char* name = "speaker";
  using self_pointer = stateful<speaker_state, speaker_actor::base>*;
  explicit speaker_state(self_pointer s) : self(s) {}
  /// Gives up what it holds, so that others need not wait for its silence.
  ~speaker_state();

  void changed(const informer::update& u);
  [[nodiscard]] bool concerns(const informer::update& u, const informer::change& c) const;
  void look();
  void heard(const net::lan::advertisement& said);
  void turn(bool rules_changed = false);
  void carry_out(const policies::load_balancer::election_step& step, bool rules_changed);

  self_pointer self;
  speaker_config config;
  directory::directory_actor directory;
  events::recorder_actor recorder;
  api::object_table services; ///< those that are announced
  api::object_table nodes, slices;
  bool follows_all = false; ///< nodes and slices, from the first such Service on
  bool knows_nodes = false, knows_slices = false;
  actor_timer look_timer{self->core(), "plan_addresses", [this] { look(); }};
  std::map<policies::services::any_ip, policies::load_balancer::announcement> wanted;
  policies::load_balancer::address_election election;
  std::unique_ptr<net::lan::presence> network;           ///< null while no address is wanted
  std::optional<policies::load_balancer::instant> armed; ///< when the timer fires
};

/// Takes part for one node in the elections of the addresses of Services with the condition `announced_condition`, and
/// answers for those that it wins. Without such Services it has neither a socket, nor a thread, nor a timer.
speaker_actor::behavior_type speaker(speaker_state::self_pointer self, directory::directory_actor directory,
                                     speaker_config config);

struct vip_config {
  std::string cluster_id, node_name;
  policies::services::any_ip address{};
  presence_maker open;
};

/// Starts the actor that takes part in the election of the API's virtual IP while this host's API server can read from
/// the store. It releases the address when it stops.
[[nodiscard]] caf::actor spawn_vip_speaker(caf::actor_system& system, const environment_ptr& env,
                                           const directory::directory_actor& directory, vip_config config);

} // namespace troupe::actors::load_balancer

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::net::lan::advertisement)
