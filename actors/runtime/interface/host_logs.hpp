#pragma once
#include "actors/runtime/interface/files.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <vector>

namespace troupe::actors::runtime {

/// Puts container logs where log collectors expect them:
///
///   <host>/pods/<namespace>_<pod>_<uid>/<container>/<attempt>.log
///   <host>/containers/<pod>_<namespace>_<container>-<id>.log   a link to that file
///   <data_dir>/logs/pods/<namespace>_<pod>_<uid>               a link to the pod's directory
///
/// Other instances and kubelets share <host>. The link in the data directory is the proof that a pod's directory
/// belongs to this instance. If that directory cannot be created, the pod's logs stay in the data directory.
class host_logs {
public:
  explicit host_logs(const std::string& data_dir, std::string host = "/var/log");

  /// Creates a pod's directory. Call it only in the lane of its sandbox.
  [[nodiscard]] error_or<> prepare_pod(const std::string& directory) const;
  /// Creates the directories for a container's log file. Call it only in the lane of the container's sandbox.
  [[nodiscard]] error_or<> prepare(const std::string& log_path) const;
  /// Adds and removes the link of a container. A container runs without it if it cannot be created.
  void link(const policies::oci::container_config& container, const std::string& id) const;
  void unlink(const policies::oci::container_config& container, const std::string& id) const;
  /// Removes the logs of all pods of this instance. Returns the errors.
  [[nodiscard]] std::vector<std::string> remove_all() const;

private:
  void move_to_host(const std::string& pod) const;
  [[nodiscard]] std::string link_path(const policies::oci::container_config& container, const std::string& id) const;

  std::string own_, host_;
};

/// Removes a pod's log directory with the links to it, or one log file. `path` is relative to `logs_dir`, which is
/// <data_dir>/logs/pods.
[[nodiscard]] error_or<> remove_pod_logs(const std::string& logs_dir, std::string_view path);

} // namespace troupe::actors::runtime
