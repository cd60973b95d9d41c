#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "policies/framework/election/elector.hpp"
#include "policies/framework/node_record.hpp"
#include <map>

namespace troupe::actors::election {

/// Returns the actors of one term, in start order. They must use the given directory, which fences their writes.
using children_factory = std::function<std::vector<supervisor::child_spec>(const directory::directory_actor&)>;

struct election_config {
  policies::election::elector_config rules; ///< with the Lease's name and this node's name
  apiserver::user who;                      ///< writes the Lease
  std::uint64_t node_id = 1;                ///< of this node
  /// The nodes that have this component are the candidates.
  policies::cluster::component component = policies::cluster::component::controller_manager;
  children_factory children;
  caf::timespan call_timeout{std::chrono::seconds(3)};
  /// At the end the Lease is given back within this time, or not.
  caf::timespan release_timeout{std::chrono::seconds(1)};
};

struct election_state {
  static inline const char* name = "election";
  using self_pointer = stateful<election_state>*;
  explicit election_state(self_pointer s) : self(s) {}
  ~election_state();

  // What happens around it.
  void changed(const informer::update& u);
  void members_changed(const std::vector<policies::cluster::node_record>& nodes);
  void watch_node(std::uint64_t id);
  void group_down(const caf::down_msg& msg);
  void stop();
  void resign();

  /// Asks the elector and does what it says.
  void turn();
  task<> write(policies::election::election_step step);
  void arm(policies::election::instant at);
  void rank_candidates();
  void follow_elector();
  void report_stuck(const std::string& cause) const;

  self_pointer self;
  environment_ptr env;
  directory::directory_actor directory;
  election_config config;
  std::optional<policies::election::elector> elector;
  api::object_ptr cached_lease; ///< As the informer has it, or null
  apiserver::apiserver_actor api;
  std::map<std::uint64_t, std::string> peers; ///< the other candidates: id and name
  std::set<std::uint64_t> watched;            ///< whose role node/<id> is watched
  std::set<std::uint64_t> present;            ///< of these: whose process is there
  std::set<std::uint64_t> servers;            ///< The control-plane nodes, to which every node links
  caf::actor group;                           ///< supervisor of the children; null while they do not run
  caf::actor gate;                            ///< The directory of `group`.
  std::string group_term;                     ///< The term in which `group` was started.
  std::shared_ptr<void> fitness_subscription;
  health::reporter problems;
  bool group_ends = false;                    ///< it has been told to stop
  bool stopping = false;                      ///< this actor has been told to stop
  actor_timer timer{self->core(), "elect", [this] { turn(); }};
};

/// `election(self, env, directory, config)`: runs the children while this node holds the Lease `kube-system/<name>`.
/// Follows informer/leases.coordination.k8s.io, the membership and the processes of the other candidates. On
/// an exit request ends the children, then gives the Lease back, then quits.
caf::behavior election(election_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                       election_config config);

} // namespace troupe::actors::election
