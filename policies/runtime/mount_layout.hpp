#pragma once
#include "policies/api/json.hpp"
#include <functional>
#include <map>
#include <string>
#include <tl/expected.hpp>

namespace troupe::policies::oci {

/// Predicts where the OCI runtime mounts each volume. It follows the links of the image and of earlier volumes, so a
/// harmless path can lead to / or /dev. The runtime would then create and open files there as root on the host.
class mount_layout {
public:
  /// Returns the target of a link on the host, or an empty string if the path is not a link.
  using link_reader = std::function<std::string(const std::string& host_path)>;

  struct location {
    std::string path;      ///< In the container, without links
    std::string host_path; ///< Empty on a file system that the runtime creates, such as /proc
  };

  mount_layout(std::string root, link_reader read_link) : root_(std::move(root)), read_link_(std::move(read_link)) {}

  /// Adds the next entry of the configuration's `mounts`. Fails if an unprivileged container must not have it.
  [[nodiscard]] tl::expected<void, std::string> add(const api::json::value& mount);
  /// The path need not exist.
  [[nodiscard]] tl::expected<location, std::string> resolve(std::string_view path) const;

private:
  [[nodiscard]] location child_of(const location& parent, const std::string& name) const;

  std::string root_;
  link_reader read_link_;
  std::map<std::string, std::string> sources_; ///< The host path of each visible mount point
};

} // namespace troupe::policies::oci
