#include "actors/kubelet/volumes/volume_agents.hpp"
#include "actors/kubelet/backup/agent.hpp"
#include "actors/kubelet/volumes/move_agent.hpp"
#include <filesystem>

namespace troupe::actors::kubelet {

std::string volume_agents::home() const {
  return std::filesystem::path(context_.config().pods_dir).replace_filename("volumes");
}

volume_agent_actor volume_agents::agent(const std::string& name) {
  if (const auto found = running_.find(name); found != running_.end()) return found->second;
  const disk_guard guard{std::filesystem::path(home()).parent_path().string(), context_.config().eviction.thresholds};
  const volume_agent_config config{context_.ctx, kubelet_inside(context_.self), home(), guard};
  volume_agent_actor started;
  if (name == "backup") started = spawn_backup_agent(*context_.self, config);
  if (name == "move") started = spawn_move_agent(*context_.self, *config.node->env, config.home, guard);
  if (!started) return started;
  context_.self->link_to(started);
  return running_[name] = started;
}

void volume_agents::recover() {
  if (context_.config().disk && has_interrupted_backup(home())) agent("backup");
}

caf::result<std::string, std::string> volume_agents::call(const std::string& operation, const std::string& arguments,
                                                          const std::string& data) {
  if (!context_.config().disk) return make_error(errc::invalid_argument, "a hollow node stores no volume data");
  const auto target = agent(operation.substr(0, operation.find('/')));
  if (!target) return make_error(errc::invalid_argument, "this release does not support " + operation);
  return context_.self->delegate(target, call_atom::value, operation, arguments, data);
}

} // namespace troupe::actors::kubelet
