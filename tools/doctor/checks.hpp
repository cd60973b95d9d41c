#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "policies/diagnostics/doctor/host_checks.hpp"
#include "policies/diagnostics/doctor/pod_traffic.hpp"
#include "tools/client/api_client.hpp"

/// The I/O of `troupe doctor`. These functions gather facts and block; policies/diagnostics/doctor has the verdicts.
namespace troupe::tools::doctor {

namespace rules = policies::doctor;

/// If `is_member` is false, `node` has the settings that a new node on this host would get. Leaves nothing on the host.
[[nodiscard]] rules::findings examine_host(const actors::cluster::cluster_config& node, bool is_member);
/// Checks the current configuration of a running node as `troupe restart` would. Returns nothing if this process cannot
/// see the node's flags.
[[nodiscard]] rules::findings examine_next_start(const actors::cluster::cluster_config& node);
/// Tries the kernel features that a node uses, in a temporary network namespace.
[[nodiscard]] rules::kernel_facts probe_kernel(bool uses_ipv6);
/// Reports which programs and CA certificates a node uses. `node_pid` is unset if it is not running.
[[nodiscard]] rules::findings examine_programs(std::optional<int> node_pid);
/// Reports how SELinux affects the embedded runtime and its pods. Returns nothing on a host without SELinux.
[[nodiscard]] rules::findings examine_selinux();
/// The checks of this host that apply to the local cluster in `directory`. They do not need root.
[[nodiscard]] rules::findings examine_local_cluster_host(const std::string& directory);
/// Checks whether this host can join the cluster of the token. It does not send the token's secret.
[[nodiscard]] rules::findings examine_join(const std::string& token);
/// Only reads from the cluster.
[[nodiscard]] rules::findings examine_cluster(api_client& cluster);
/// Runs test pods in a new namespace, and deletes it afterwards, also after SIGINT, SIGTERM or SIGHUP.
[[nodiscard]] rules::findings examine_pod_traffic(api_client& cluster, rules::probe_options options);

/// Writes a new gzipped tar file. `cluster` may be null. Throws a `command_error`.
void write_bundle(const std::string& path, const rules::findings& report, const std::string& data_dir,
                  api_client* cluster);

} // namespace troupe::tools::doctor
