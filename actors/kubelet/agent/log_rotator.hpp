#pragma once
#include "actors/kubelet/agent/kubelet_context.hpp"

namespace troupe::actors::kubelet {

/// Rotates the logs of running containers. It has no timer while there are none.
class log_rotator {
public:
  explicit log_rotator(kubelet_context& context) : context_(context) {}

  void add(const runtime::container_status& container);
  void remove(const std::string& id) { logs_.erase(id); }
  [[nodiscard]] std::size_t containers() const { return logs_.size(); }

private:
  task<> run();
  task<> rotate(runtime::container_id id);

  kubelet_context& context_;
  std::map<std::string, std::string> logs_; ///< Paths by container ID
  bool running_ = false;
};

} // namespace troupe::actors::kubelet
