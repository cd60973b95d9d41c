#pragma once
#include "actors/runtime/interface/messages.hpp"

namespace troupe::actors::runtime {

template <class> struct any_initializer {
  template <class T> operator T() const;
};
template <class T, class... Fields>
concept has_room_for = requires { T{any_initializer<Fields>{}...}; };

/// Compiles only if there are as many fields as the aggregate has members.
template <class T, class... Fields> void require_all_members(const T&, const Fields&...) {
  static_assert(has_room_for<T, Fields...> && !has_room_for<T, Fields..., void>, "the list must name each member once");
}

} // namespace troupe::actors::runtime

/// Defines the wire encoding of a message. The types of policies/runtime do not depend on CAF, so theirs is here too.
/// The format of the state files is in json_codec.hpp.
#define TROUPE_INSPECT(type, ...)                                                                                      \
  template <class Inspector> typename Inspector::result_type inspect(Inspector& f, type& x) {                          \
    ::troupe::actors::runtime::require_all_members(x, __VA_ARGS__);                                                    \
    return f(caf::meta::type_name(#type), __VA_ARGS__);                                                                \
  }

namespace troupe::policies::oci {
TROUPE_INSPECT(port_mapping, x.proto, x.container_port, x.host_port, x.host_ip)
TROUPE_INSPECT(resources, x.cpu_shares, x.cpu_quota_us, x.cpu_period_us, x.memory_limit_bytes, x.pids_limit,
               x.oom_score_adj, x.swap_limit_bytes, x.huge_pages)
TROUPE_INSPECT(dns_config, x.servers, x.searches, x.options)
TROUPE_INSPECT(sandbox_config, x.name, x.ns, x.uid, x.attempt, x.hostname, x.dns, x.ports, x.labels, x.annotations,
               x.sysctls, x.host_network, x.host_pid, x.host_ipc, x.share_processes, x.log_directory, x.cgroup_parent,
               x.limits, x.privileged, x.handler, x.first_user)
TROUPE_INSPECT(mount_point, x.host_path, x.container_path, x.read_only, x.spread, x.below, x.image, x.image_path)
TROUPE_INSPECT(device, x.host_path, x.container_path, x.permissions)
TROUPE_INSPECT(security, x.run_as_user, x.run_as_group, x.supplemental_groups, x.add_capabilities, x.drop_capabilities,
               x.privileged, x.read_only_root, x.allow_privilege_escalation, x.unmasked_proc, x.seccomp,
               x.only_these_groups, x.app_armor, x.se_linux, x.run_as_non_root)
TROUPE_INSPECT(container_config, x.name, x.attempt, x.image, x.image_ref, x.command, x.args, x.env, x.working_dir,
               x.mounts, x.devices, x.labels, x.annotations, x.log_path, x.tty, x.in, x.in_once, x.secure, x.limits,
               x.stop_signal, x.termination_message, x.fallback_to_logs, x.target, x.cdi_devices)
} // namespace troupe::policies::oci

namespace troupe::policies::metrics {
TROUPE_INSPECT(stall, x.avg10, x.avg60, x.avg300, x.total_us)
TROUPE_INSPECT(pressure, x.some, x.full, x.known)
TROUPE_INSPECT(device_usage, x.device, x.reads, x.writes, x.read_bytes, x.write_bytes)
TROUPE_INSPECT(usage, x.sampled_us, x.cpu_ns, x.memory_bytes, x.working_set_bytes, x.rss_bytes, x.swap_bytes,
               x.cache_bytes, x.mapped_bytes, x.page_faults, x.major_page_faults, x.processes, x.periods,
               x.throttled_periods, x.throttled_ns, x.cpu, x.memory, x.io, x.devices, x.oom_kills)
TROUPE_INSPECT(interface_usage, x.name, x.rx_bytes, x.rx_packets, x.rx_errors, x.rx_dropped, x.tx_bytes, x.tx_packets,
               x.tx_errors, x.tx_dropped)
} // namespace troupe::policies::metrics

namespace troupe::actors::runtime {
TROUPE_INSPECT(sandbox_id, x.value)
TROUPE_INSPECT(container_id, x.value)
TROUPE_INSPECT(sandbox_status, x.id, x.ready, x.created_us, x.ips, x.config)
TROUPE_INSPECT(container_status, x.id, x.sandbox, x.state, x.created_us, x.started_us, x.finished_us, x.pid,
               x.exit_code, x.reason, x.message, x.image_id, x.image_ref, x.config, x.uid, x.gid, x.groups)
TROUPE_INSPECT(inventory, x.sandboxes, x.containers)
TROUPE_INSPECT(container_event, x.what, x.status)
TROUPE_INSPECT(exec_result, x.exit_code, x.timed_out, x.out, x.err)
TROUPE_INSPECT(pod_limits, x.sandbox, x.pod, x.containers)
TROUPE_INSPECT(container_usage, x.id, x.sandbox, x.now, x.interfaces, x.ran_us, x.has_listeners, x.listeners, x.cgroup)
TROUPE_INSPECT(session_request, x.what, x.sandbox, x.container, x.log_files)
TROUPE_INSPECT(image_info, x.id, x.tags, x.digests, x.size_bytes, x.user, x.user_name, x.opened_by, x.pinned)
TROUPE_INSPECT(pull_progress, x.done, x.total)
TROUPE_INSPECT(credentials, x.user, x.password)
TROUPE_INSPECT(pull_request, x.image, x.secrets)
TROUPE_INSPECT(disk_usage, x.path, x.used_bytes, x.used_inodes, x.capacity_bytes, x.available_bytes, x.capacity_inodes,
               x.available_inodes)
TROUPE_INSPECT(condition, x.reason, x.message, x.fatal)
TROUPE_INSPECT(version, x.name, x.version, x.conditions)
} // namespace troupe::actors::runtime

#undef TROUPE_INSPECT
