#pragma once
#include "actors/runtime/embedded/cgroups.hpp"
#include "net/cri/client.hpp"
#include "policies/text/error.hpp"

/// The cgroups of pods in a CRI runtime. They are systemd slices if the runtime uses the systemd cgroup driver.
namespace troupe::actors::cri {

/// Reads the driver of a handler from containerd's verbose status. Returns nothing for other runtimes.
[[nodiscard]] std::optional<bool> handler_uses_systemd(const google::protobuf::Map<std::string, std::string>& info,
                                                       const std::string& handler);

/// Whether the runtime uses the systemd cgroup driver for pods with this handler.
[[nodiscard]] net::cri::answer<bool> uses_systemd(net::cri::client& client, const std::string& handler);

/// Adds the solution to the error of a CRI-O that uses the systemd driver, but is too old to report that.
[[nodiscard]] std::string with_cgroup_driver_hint(std::string error);

/// Creates the cgroup if it is missing, and sets its limits.
[[nodiscard]] error_or<> apply_pod_cgroup(const runtime::cgroups& groups, const std::string& path,
                                          const policies::oci::resources& limits);

/// Removes the cgroup and those below it. Returns a description of everything that remains.
[[nodiscard]] std::vector<std::string> remove_pod_cgroup(const runtime::cgroups& groups,
                                                         const runtime::owned_cgroup& group);

} // namespace troupe::actors::cri
