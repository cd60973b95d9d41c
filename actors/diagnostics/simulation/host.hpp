#pragma once
#include "actors/cluster/assembly/control_plane.hpp"
#include "actors/cluster/assembly/node.hpp"
#include "actors/cluster/lifecycle/step.hpp"
#include "actors/diagnostics/simulation/lifecycle.hpp"
#include "actors/diagnostics/simulation/machine.hpp"
#include "actors/diagnostics/simulation/network.hpp"
#include "actors/diagnostics/simulation/node_network.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

namespace troupe::actors::simulation {

/// What one simulated process is told.
struct host_config {
  std::uint64_t seed = 0;
  std::uint32_t process_number = 0;    ///< another for each process of a simulation, restarted ones too
  network::moment now{0};
  runtime::pod_listener pods = nullptr; ///< told by the runtime of a worker
};

/// One process of the cluster, made of the same actors as `troupe` makes it of, in an actor system of its own under
/// CAF's deterministic scheduler. What is replaced: clock, chance, disk, the sockets of the link; and there is no HTTP
/// server, clients hand their calls to the API server's actors.
class host {
public:
  /// The process does nothing until `start` is called.
  host(network& wires, machine& hardware, host_config config);
  /// Kills every actor at once: nothing of what they had under way is done.
  ~host();
  host(const host&) = delete;
  host& operator=(const host&) = delete;

  [[nodiscard]] std::uint64_t id() const noexcept { return machine_.id; }
  [[nodiscard]] const std::string& name() const noexcept { return machine_.config.node_name; }
  [[nodiscard]] bool control_plane() const noexcept { return machine_.config.control_plane; }
  [[nodiscard]] bool runs(cluster::component c) const { return machine_.config.runs(c); }
  /// Returns the last report of the host's placement actor. Its generation is 0 before the first.
  [[nodiscard]] const policies::cluster::placement& applied() const noexcept { return applied_; }
  /// Returns the names of the actors that are alive.
  [[nodiscard]] std::set<std::string, std::less<>> actor_names() const;
  /// Returns the roles that have a provider in the directory, each with whether the provider is remote.
  [[nodiscard]] std::vector<std::pair<std::string, bool>> roles() const;
  [[nodiscard]] bool has_link_to(std::uint64_t peer) const;
  /// The cluster's own objects were found or made here.
  [[nodiscard]] bool ready() const noexcept { return ready_; }

  /// A machine that is not a member needs a join token, unless it is the first.
  void start(std::string token = {});
  [[nodiscard]] bool started() const noexcept { return started_; }
  /// Returns the state of the lifecycle, or null until the components run.
  [[nodiscard]] const cluster::running_node* node() const noexcept { return node_.get(); }
  /// Whether a real process would have exited.
  [[nodiscard]] bool ended() const noexcept { return ended_ || !failure_.empty() || !machine_.files.has_power(); }
  [[nodiscard]] cluster::process_exit requested_exit() const noexcept { return control_->requested; }
  /// Returns the error that a real process would have printed, if any.
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }

  /// Some actor has something to do, and is not held back by being slow.
  [[nodiscard]] bool busy();
  /// Actors of that name need so long for each message before they answer it; 0: no longer than others.
  void slow(const std::string& actor, network::moment each);
  /// Lets an actor, chosen by chance, handle one message; a number that tells which one and what.
  std::uint64_t turn(policies::chaos::chance& c);
  /// Lets the network layer handle what it has. False: it had nothing.
  bool turn_network();
  /// When a timer is due or an actor that is slow gets on, if nothing happens before; `network::never` if neither does.
  [[nodiscard]] network::moment next();
  /// Moves the clock; timers that are due become messages.
  void advance(network::moment to);

  [[nodiscard]] caf::actor_system& system() noexcept { return *system_; }
  [[nodiscard]] const environment_ptr& env() const noexcept { return env_; }
  [[nodiscard]] const directory::directory_actor& directory() const noexcept { return directory_; }
  [[nodiscard]] const process_ptr& port() const noexcept { return port_; }
  [[nodiscard]] store::shard_files* files(std::uint32_t shard = 0) const {
    return machine_.store_files->files(shard);
  }
  /// What proxy and DNS of a worker have made of the cluster's services; empty on others.
  [[nodiscard]] const network_view& services() const noexcept { return *services_; }

  /// Asks the API server of this process; `done` runs with the answer, or null when there was none in `limit` or the
  /// process ended before.
  void call(shared<apiserver::call> what, caf::timespan limit, std::function<void(const apiserver::reply*)> done);

private:
  struct system_config : caf::actor_system_config {
    system_config();
  };
  task<> run_start(actor_core& self, std::string token);
  void spawn_cluster(const cluster::prepared_node& prepared);
  [[nodiscard]] store::store_parts open_store();
  [[nodiscard]] cluster::api_server_parts api_parts();
  void stop();
  void kill_all();

  host_config config_;
  network& network_;
  machine& machine_;
  std::unique_ptr<cluster::node_host> node_host_;
  std::shared_ptr<cluster::process_control> control_ = std::make_shared<cluster::process_control>();
  system_config settings_;
  std::unique_ptr<caf::actor_system> system_;
  caf::scheduler::test_coordinator* scheduler_ = nullptr;
  std::shared_ptr<cluster::running_node> node_;
  std::string failure_;
  environment_ptr env_;
  process_ptr port_;
  std::shared_ptr<simulated_transport> transport_;
  std::shared_ptr<apiserver::entrance> entrance_ = std::make_shared<apiserver::entrance>();
  directory::directory_actor directory_;
  caf::actor root_; ///< the supervisor of everything; whom nobody holds ends
  std::shared_ptr<network_view> services_ = std::make_shared<network_view>();
  /// Actors that are at work on their next message, and until when.
  struct slowness {
    network::moment each{0};
    std::map<caf::actor_id, network::moment> until;
  };
  /// When it has done its next message; now, unless it is slow.
  [[nodiscard]] network::moment free_at(caf::resumable* job);
  [[nodiscard]] bool held_back(caf::resumable* job) { return free_at(job) > now_; }
  std::map<std::string, slowness, std::less<>> slow_; ///< by name
  network::moment now_{0};
  bool ready_ = false, ended_ = false, started_ = false, stopping_ = false;
  policies::cluster::placement applied_{.components = {}, .generation = 0};
};

} // namespace troupe::actors::simulation
