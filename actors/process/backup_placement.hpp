#pragma once
#include "policies/backup/interface/backup_protection.hpp"
#include "policies/text/ip.hpp"
#include <functional>
#include <string>
#include <vector>

/// Which loss a backup survives, judging by where it is stored. `data` is the path of the protected data, or empty if
/// the data is on another host. The functions can block on DNS or a network file system, and never throw.
namespace troupe::actors::cluster {

struct placement_host {
  std::string sysfs = "/sys", mountinfo = "/proc/self/mountinfo", fstab = "/etc/fstab";
  /// Returns the addresses of this host, or none if they are unknown.
  std::function<std::vector<text::ip_address>()> own_addresses;
  /// Returns the addresses of a hostname, or none if the lookup fails.
  std::function<std::vector<text::ip_address>(const std::string&)> resolve;
};
[[nodiscard]] placement_host local_placement_host();

/// A path that does not exist stands for its nearest existing parent.
[[nodiscard]] policies::cluster::survived_loss directory_survives(const std::string& destination,
                                                                  const std::string& data,
                                                                  const placement_host& host = local_placement_host());

/// Whether the host's fstab lists a mount point at or above `directory` that is not mounted.
[[nodiscard]] bool is_below_missing_mount(const std::string& directory,
                                          const placement_host& host = local_placement_host());

/// `cluster_cidrs` has the pod and service CIDRs, separated by commas.
[[nodiscard]] policies::cluster::survived_loss bucket_survives(const std::string& endpoint_url, const std::string& data,
                                                               const std::vector<std::string>& data_host_addresses,
                                                               const std::string& cluster_cidrs,
                                                               const placement_host& host = local_placement_host());

} // namespace troupe::actors::cluster
