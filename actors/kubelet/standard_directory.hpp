#pragma once
#include "net/owned/directory.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

namespace troupe::actors::kubelet {

inline constexpr std::string_view standard_directory_path = "/var/lib/kubelet";

/// Makes the kubelet's parts of the data directory appear where add-ons look for them. They are bind mounts, so both
/// paths stay valid, and running pods and earlier releases are not affected. The mounts themselves show who owns the
/// directory. All calls block.
class standard_directory {
public:
  explicit standard_directory(std::string data_dir) : data_dir_(std::move(data_dir)) {}

  /// The error says why the node cannot use the directory. Files of other programs are never hidden.
  [[nodiscard]] error_or<> claim() const;
  /// Whether the data directory is this directory, which another node has claimed.
  [[nodiscard]] bool has_pods_of_another_node() const;
  /// Does nothing to a directory that the node does not own.
  [[nodiscard]] error_or<> release() const;
  /// A mount with submounts is detached without propagation, so its copy here must be detached too.
  [[nodiscard]] error_or<> unmount_pod(std::string_view uid) const;
  /// Returns a path below the data directory in the form that a plugin knows. Its container mounts either this
  /// directory or the data directory, and the path of its socket tells which.
  [[nodiscard]] std::string path_for_plugin(const std::string& path, std::string_view endpoint) const;
  /// Returns the path of a subdirectory with Unix sockets. It is below the data directory, unless that path is too
  /// long.
  [[nodiscard]] std::string socket_directory(const std::string& name) const;

private:
  [[nodiscard]] bool owns(const std::string& name) const;
  [[nodiscard]] error_or<> check_unused(const std::string& name) const;
  [[nodiscard]] error_or<> bind(const std::string& name) const;

  std::string data_dir_, path_{standard_directory_path};
};

} // namespace troupe::actors::kubelet
