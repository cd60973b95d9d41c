#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/device_plugins.hpp"
#include "net/devices/client.hpp"
#include "net/devices/door.hpp"
#include "policies/kubelet/devices/ledger.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <thread>

namespace troupe::actors::devices {

struct devices_config {
  std::string home; ///< where plugins have their sockets, "<data dir>/device-plugins"; ours is "kubelet.sock"
  caf::timespan interval = std::chrono::seconds(30); ///< how often plugins are looked for that do not come back
};

/// A plugin that registers, and what it tells. Only sent inside of a process.
struct arrival {
  std::string resource, socket;
  ::v1beta1::DevicePluginOptions options;
};
struct device_list {
  policies::devices::id_set healthy, broken;
  ::v1beta1::DevicePluginOptions options{}; ///< Only the first list has them.
};

/// Device plugins of the node. Blocks while a plugin answers.
using manager_actor = kubelet::devices_actor::extend<
    /// From the socket where plugins register.
    caf::reacts_to<open_atom, shared<arrival>>,
    /// From the thread that listens to a plugin, with the plugin's number: its devices; its end.
    caf::reacts_to<changed_atom, std::uint64_t, shared<device_list>>, caf::reacts_to<close_atom, std::uint64_t>,
    /// Its own timer.
    caf::reacts_to<tick_atom>>;

struct manager_state {
  static inline const char* name = "devices";
  using self_pointer = stateful<manager_state, manager_actor::base>*;
  explicit manager_state(self_pointer s) : self(s) {}
  ~manager_state();

  void prepare();
  void open(const arrival& a);
  void changed(std::uint64_t number, const device_list& list);
  void closed(std::uint64_t number);
  caf::result<void> allocate(const api::object& pod, const std::vector<std::string>& living,
                             const kubelet::pod_list& running);
  /// The error is a text for the user.
  tl::expected<void, std::string> allocate_one(const policies::devices::asker& who, const std::string& resource,
                                               std::size_t count);
  caf::result<shared<kubelet::device_grant>> start(const std::string& pod, const std::string& container);
  void tell();
  void save() const;

  struct plugin {
    std::uint64_t number = 0;
    ::v1beta1::DevicePluginOptions options;
    std::shared_ptr<net::devices::client> client;
    std::thread listener;
  };
  void end(plugin& p);

  self_pointer self;
  environment_ptr env;
  devices_config config;
  policies::devices::ledger ledger;
  std::map<std::string, plugin> plugins; ///< by resource
  std::unique_ptr<net::devices::door> door;
  caf::actor subscriber;
  policies::node::device_amounts told;
  std::uint64_t numbers = 0;
};

/// `spawn_blocking(system, *env, devices, env, config)`.
manager_actor::behavior_type devices(manager_state::self_pointer self, environment_ptr env, devices_config config);

} // namespace troupe::actors::devices

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::arrival>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::device_list>)
