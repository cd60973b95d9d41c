#pragma once
#include "actors/framework/events/interface.hpp"
#include "actors/kubelet/csi/mounts.hpp"
#include "actors/kubelet/steps.hpp"
#include "net/process/file_changes.hpp"
#include "policies/framework/queueing/backoff.hpp"

namespace troupe::actors::csi {

using kubelet::step_error;
using driver_ptr = std::shared_ptr<const driver>;

struct drivers_config {
  std::string node;
  std::string home; ///< drivers register below "plugins_registry", volumes are staged below "plugins"
  caf::timespan look_interval = std::chrono::seconds(1);
  caf::timespan call_timeout = std::chrono::seconds(10);  ///< of an API call
  caf::timespan attach_limit = std::chrono::seconds(90);  ///< then the pod is told, and asks again
  caf::timespan renew_interval = std::chrono::minutes(1); ///< of volumes that their drivers keep fresh
  events::recorder_actor recorder = {};                   ///< null: no events
  /// Is told of sockets of other kinds of plugins, and of all that go. May be null.
  std::function<void(const std::string& socket, bool there)> others = nullptr;
};

/// Finds drivers by their sockets in `plugins_registry`, and lists them in the Node and the CSINode.
class driver_registry {
public:
  driver_registry(caf::local_actor& self, const environment& env, const drivers_config& config,
                  const kubelet::node_api_caller& api, kubelet::task_workers& workers)
      : self_(self), env_(env), config_(config), api_(api), workers_(workers) {}

  /// Returns true if it is time to repeat all writes to the Node, which may have been recreated.
  bool scan();
  /// Returns null if the driver is not registered.
  [[nodiscard]] driver_ptr find(std::string_view driver_name) const;
  /// Throws `step_error` if the volume's driver is not registered.
  [[nodiscard]] driver_ptr driver_for(const api::object& volume) const;
  /// Returns null if the driver has no CSIDriver object.
  task<api::object_ptr> read_csi_driver(std::string driver_name);
  /// Reads the driver's volume limit again, and writes a changed limit to the CSINode.
  task<> update_limit(driver_ptr d);
  [[nodiscard]] api::json::object describe() const;

private:
  std::map<std::string, std::string> list_sockets();
  task<> register_plugin(std::string socket);
  task<> register_driver(std::string socket);
  task<> write_node_objects(driver_ptr d);
  task<> unregister(std::string socket);
  task<> remove_from_csi_node(std::string driver_name);
  task<> check_limit(driver_ptr d);

  struct plugin_socket {
    std::string identity; ///< Changes when another process listens there.
    driver_ptr driver;    ///< Null for another kind of plugin, and before the registration.
    bool busy = false, registered = false;
    policies::queueing::backoff backoff{std::chrono::milliseconds(500), std::chrono::seconds(15)};
    api::time_point next{};
  };
  struct limit_schedule {
    api::time_point updated{}, next_check{};
    bool busy = false;
  };

  caf::local_actor& self_;
  const environment& env_;
  const drivers_config& config_;
  const kubelet::node_api_caller& api_;
  kubelet::task_workers& workers_;
  std::map<std::string, plugin_socket> sockets_;
  std::map<std::string, driver_ptr, std::less<>> drivers_;
  std::map<std::string, limit_schedule> limits_; ///< Has the same keys as `drivers_`.
  std::uint64_t scans_ = 0;
  std::map<std::string, std::string> listing_;
  std::optional<net::process::file_version> listed_version_; ///< Unset if `listing_` cannot be reused
};

/// Runs steps that a timer repeats. If they keep failing, `subject` gets a health problem.
task<> run_periodic(caf::local_actor& self, task<> steps, std::string subject);

} // namespace troupe::actors::csi
