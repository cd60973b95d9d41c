#pragma once
#include "actors/kubelet/agent/kubelet_context.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"

namespace troupe::actors::kubelet {

struct volume_agent_config {
  node_context_ptr node{};
  kubelet_inside parent{};
  std::string home{}; ///< The default directory of local volumes
  disk_guard disk{};
};

/// The kubelet's volume agents. Each starts with its first request, and is linked to the kubelet.
class volume_agents {
public:
  explicit volume_agents(kubelet_context& context) : context_(context) {}

  /// Starts the agents that must clean up after an earlier process.
  void recover();
  /// Delegates the current request to the agent that the operation's prefix names.
  caf::result<std::string, std::string> call(const std::string& operation, const std::string& arguments,
                                             const std::string& data);

private:
  [[nodiscard]] std::string home() const;
  /// Returns null for an unknown name.
  volume_agent_actor agent(const std::string& name);

  kubelet_context& context_;
  std::map<std::string, volume_agent_actor> running_;
};

} // namespace troupe::actors::kubelet
