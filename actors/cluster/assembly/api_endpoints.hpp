#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/framework/node_record.hpp"
#include <deque>
#include <map>
#include <set>

namespace troupe::actors::cluster {

struct api_endpoints_config {
  std::uint64_t node_id = 1;  ///< of this node, which serves as long as this runs
  api::json::object service;  ///< is made again when somebody deletes it; empty: none
  /// A process that is not there is left out after this time; one that has not been seen yet, after the longer one.
  caf::timespan missing_limit{std::chrono::seconds(1)}, unseen_limit{std::chrono::seconds(10)};
  caf::timespan call_timeout{std::chrono::seconds(5)}, retry_delay{std::chrono::seconds(1)},
    retry_delay_max{std::chrono::seconds(30)}, restore_delay{std::chrono::seconds(2)};
  std::shared_ptr<host_fitness> fitness = std::make_shared<host_fitness>();
};

using api_endpoints_actor = caf::typed_actor<
    /// Services have changed.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// The ranks of the hosts may have changed.
    caf::reacts_to<fitness_changed_atom>,
    /// The node records have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

struct api_endpoints_state {
  static inline const char* name = "api_endpoints";
  using self_pointer = stateful<api_endpoints_state, api_endpoints_actor::base>*;
  explicit api_endpoints_state(self_pointer s) : self(s) {}

  void watch_node(std::uint64_t id);
  void members_changed(const std::vector<policies::cluster::node_record>& nodes);
  /// Compares what should be with what is, and writes the difference.
  void reconcile();
  task<> run();
  /// Returns false if a request was rejected or the API server is gone.
  task<bool> sync();
  void plan(const apiserver::reply& endpoints, const apiserver::reply& slices);
  /// Watches over the service.
  void services_changed(const informer::update& u);
  task<> restore_service();
  void later(caf::timespan after);
  void on_timer();
  void arm_missing();

  self_pointer self;
  directory::directory_actor directory;
  api_endpoints_config config;
  apiserver::apiserver_actor api;
  std::map<std::uint64_t, policies::cluster::node_record> nodes; ///< those that serve the API
  std::shared_ptr<void> fitness_subscription;
  std::set<std::uint64_t> watched;
  std::map<std::uint64_t, std::chrono::steady_clock::time_point> missing; ///< node and when it is left out
  std::deque<shared<apiserver::call>> calls;
  bool busy = false, again = false;
  bool service_there = true, restoring = false;
  caf::timespan retry_delay{0};
  std::int64_t failures = 0;
  actor_timer timer{self->core(), "reconcile", [this] { on_timer(); }};
  std::chrono::steady_clock::time_point timer_due;
};

/// `api_endpoints(self, directory, config)`: keeps the endpoints of the service `kubernetes` like the API servers whose
/// processes live and have the best rank, and the service itself. Runs once in a cluster.
api_endpoints_actor::behavior_type api_endpoints(api_endpoints_state::self_pointer self,
                                                 directory::directory_actor directory, api_endpoints_config config);

} // namespace troupe::actors::cluster
