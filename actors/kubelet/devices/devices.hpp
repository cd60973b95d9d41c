#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/worker.hpp"
#include "actors/kubelet/device_plugins.hpp"
#include "net/devices/client.hpp"
#include "net/devices/socket_server.hpp"
#include "policies/kubelet/devices/ledger.hpp"
#include "policies/text/error.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <optional>
#include <thread>

namespace troupe::actors::devices {

struct plugin_registration {
  std::string resource, socket;
  ::v1beta1::DevicePluginOptions options{};
};

struct devices_config {
  std::string home; ///< where plugins have their sockets, "<data dir>/device-plugins"; ours is "kubelet.sock"
  caf::timespan interval = std::chrono::seconds(30); ///< how often plugins are looked for that do not come back
};

/// One container's request for one resource.
struct device_request {
  policies::devices::asker who;
  std::string resource;
  std::size_t count = 0;
};
struct device_list {
  policies::devices::id_set healthy, broken;
  ::v1beta1::DevicePluginOptions options{}; ///< Only the first list has them.
  policies::devices::numa_nodes topology{};
};

using allocate_one_atom = caf::atom_constant<caf::atom("alloc_one")>;

/// Device plugins of the node. It blocks for the disk, and calls plugins in its workers.
using manager_actor = kubelet::devices_actor::extend<
    /// For the pod resources API.
    caf::replies_to<read_atom>::with<shared<policies::devices::ledger>>,
    /// From itself: allocates one resource. It is a request so that it times out behind a plugin that hangs.
    caf::reacts_to<allocate_one_atom, shared<device_request>>,
    /// From its workers.
    caf::reacts_to<runtime::done_atom, std::uint32_t, std::string, runtime::continuation>,
    /// A socket in plugins_registry that belongs to no CSI driver has appeared, or a socket has disappeared.
    caf::reacts_to<offer_atom, std::string, bool>,
    /// From the socket where plugins register.
    caf::reacts_to<open_atom, shared<plugin_registration>>,
    /// From the thread that listens to a plugin, with the plugin's number: its devices; its end.
    caf::reacts_to<changed_atom, std::uint64_t, shared<device_list>>, caf::reacts_to<close_atom, std::uint64_t>>;

struct manager_state {
  static inline const char* name = "devices";
  using self_pointer = stateful<manager_state, manager_actor::base>*;
  explicit manager_state(self_pointer s) : self(s) {}
  ~manager_state();

  void prepare();
  void discover(const std::string& socket);
  void check_plugins();
  void open(const plugin_registration& a);
  void changed(std::uint64_t number, const device_list& list);
  void closed(std::uint64_t number);
  task<> allocate(object_handle pod, shared<kubelet::pod_list> running, response_promise<void> response);
  caf::result<void> allocate_one(const shared<device_request>& request);
  caf::result<shared<kubelet::device_grant>> start(const std::string& pod, const std::string& container);
  void tell();
  void report_health();
  void save() const;

  struct plugin {
    std::uint64_t number = 0;
    ::v1beta1::DevicePluginOptions options;
    std::shared_ptr<net::devices::client> client;
    std::thread listener;
    bool has_listed = false;
  };
  void end(plugin& p);

  self_pointer self;
  environment_ptr env;
  devices_config config;
  policies::devices::ledger ledger;
  std::map<std::string, plugin> plugins; ///< by resource
  std::unique_ptr<net::devices::socket_server> server;
  std::optional<runtime::worker_pool> pool;
  std::set<std::string> living_pods;  ///< UIDs, from the latest request
  std::set<std::string> undiscovered; ///< Sockets in plugins_registry whose registration has not finished
  struct health_subscriber {
    weak_handle<> pod;
    kubelet::device_health reported{};
  };
  std::map<std::string, health_subscriber> health_subscribers; ///< By the UID of the pod
  caf::actor subscriber;
  policies::node::device_amounts told;
  std::uint64_t numbers = 0;
};

/// `spawn_blocking(system, *env, devices, env, config)`.
manager_actor::behavior_type devices(manager_state::self_pointer self, environment_ptr env, devices_config config);

} // namespace troupe::actors::devices

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::plugin_registration>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::device_list>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::device_request>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::policies::devices::ledger>)
