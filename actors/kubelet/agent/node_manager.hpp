#pragma once
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/agent/kubelet_context.hpp"
#include "policies/kubelet/node/node_object.hpp"

namespace troupe::actors::kubelet {

/// What other actors have reported about the host.
struct host_status {
  policies::node::node_pressure pressure;
  policies::node::device_amounts devices;
  std::string network_reason, network_message; ///< Empty if the network works
  bool shutting_down = false;
  bool disk_hung = false, disk_full = false; ///< Of the data directory
};

/// Registers the Node, writes its status and renews its Lease.
class node_manager {
public:
  /// `on_changed` runs whenever the Node may have changed, and after `on_registered`.
  node_manager(kubelet_context& context, std::function<void()> on_registered, std::function<void()> on_changed)
      : context_(context), on_registered_(std::move(on_registered)), on_changed_(std::move(on_changed)) {}

  /// Null until the Node is registered.
  [[nodiscard]] const object_handle& object() const { return node_; }
  [[nodiscard]] const host_status& host() const { return host_; }
  [[nodiscard]] bool labels_written() const { return labels_written_; }
  [[nodiscard]] bool has_lease() const { return has_lease_; }

  /// Does nothing if the Node is registered.
  task<> register_node();
  task<> renew_lease();
  /// Reads the latest version of the Node. Returns false after a failure.
  task<bool> refresh();
  void sync_status();
  void on_update(const informer::update& update);
  void set_pressure(const policies::node::node_pressure& now);
  /// Reports a hung or full data directory as DiskPressure, which keeps new pods away but evicts none.
  void on_fitness_changed();
  template <class Change> void change_host(const Change& change) {
    change(host_);
    sync_status();
  }

private:
  /// Returns null if the API server does not respond. A lasting failure raises the health problem `kind`.
  task<shared<apiserver::reply>> try_call(apiserver::call_ptr call, const health::problem_kind& kind);
  void report_node_call(const health::problem_kind& kind, const std::string& cause);
  /// Mirrors the bad conditions of the Node as a health problem, so that every tool shows them.
  void node_changed();
  task<policies::node::node_health> check_runtime();
  task<> read_runtime();
  [[nodiscard]] policies::node::node_health current_health() const;
  void registered(const object_handle& stored);
  task<> write_node_labels();
  task<> update_node_status();
  void merge_conditions(const api::json::object& status);
  apiserver::call_ptr lease_call();

  kubelet_context& context_;
  std::function<void()> on_registered_, on_changed_;
  object_handle node_;
  host_status host_;
  std::string runtime_problem_;
  std::vector<policies::node::node_image> images_;
  std::uint64_t status_round_ = 0; ///< A status update ends early when a newer one has started.
  api::json::object reported_;     ///< The status that was written last, with the conditions that others have changed
  api::time_point reported_at_{};
  bool registering_ = false, labels_written_ = false, has_lease_ = false, lease_busy_ = false, status_busy_ = false;
};

} // namespace troupe::actors::kubelet
