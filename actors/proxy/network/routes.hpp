#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/annotator.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "actors/proxy/network/messages.hpp"
#include "actors/proxy/sync_loop.hpp"
#include "policies/api/object_table.hpp"
#include "policies/proxy/services/outlying_addresses.hpp"
#include <functional>
#include <memory>

namespace troupe::actors::network {

/// Starts to call a function, on any thread, after each change of the machine's network; ends with what it answers. May
/// be null: then changes are found by comparing from time to time.
using watcher = std::function<std::shared_ptr<void>(std::function<void()>)>;

using netlink_atom = caf::atom_constant<caf::atom("netlink")>;

/// Follows Nodes and Services.
using routes_actor = informer::follower_actor::extend<
    /// The watcher has seen a change of the machine's network.
    caf::reacts_to<netlink_atom>>;

struct routes_state {
  static inline const char* name = "routes";
  using self_pointer = stateful<routes_state, routes_actor::base>*;
  explicit routes_state(self_pointer s) : self(s) {}

  void changed(const informer::update& u);
  void report_host();
  void look();
  task<> write();
  void disturbed();
  void done(const kernel_report& r);
  void failed(const caf::error& e);

  self_pointer self;
  routes_config config;
  policies::network::cluster_view cluster; ///< Only its nodes and outlying addresses change.
  kernel_actor kernel;
  directory::directory_actor directory;
  events::annotator_actor annotator; ///< Most nodes never need one.
  api::object_table objects;
  bool nodes_listed = false;
  policies::services::outlying_addresses outlying;
  std::vector<std::string> problems; ///< told last; each set of them is logged once
  std::vector<std::string> node_problems; ///< of the nodes' objects
  std::vector<host_problem> host_problems; ///< of this machine, told last
  actors::kubelet::kubelet_actor kubelet; ///< writes them into the node's status; null while there is none
  bool known = false;   ///< the kernel was brought in line with `cluster.nodes`
  bool again = false;   ///< the nodes have changed since
  bool soon = false;    ///< the machine's network has changed since the last look at it
  std::shared_ptr<void> watch;
  sync_loop loop{self->core(), [this] { start_task(write()); }};
  /// A change of the nodes does not wait for the backoff, so it has its own timer.
  actor_timer look_timer{self->core(), "compare_nodes", [this] { look(); }};

private:
  void annotate(bool needs_tunnel);
  void set_host_problems(std::vector<host_problem> now);
  void tell(std::vector<std::string> fresh);
};

/// Keeps the kernel's routes to the pods of other nodes like the cluster's nodes.
routes_actor::behavior_type routes(routes_state::self_pointer self, directory::directory_actor directory,
                                   routes_config config, kernel_actor kernel, const watcher& watch);

/// The routes of a node with their kernel actor, below `parent`. Both end together; routes stay, so that pods are
/// reached while the process is restarted.
[[nodiscard]] routes_actor spawn_routes(caf::local_actor& parent, const environment_ptr& env,
                                        const directory::directory_actor& directory, const routes_config& config);

} // namespace troupe::actors::network
