#pragma once
#include "actors/framework/base/message.hpp"
#include "actors/framework/streams/interface.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <caf/meta/type_name.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

/// Values in the messages of a container runtime.
namespace troupe::actors::runtime {

using policies::oci::container_config;
using policies::oci::sandbox_config;

/// Ids are opaque and not reused.
struct sandbox_id {
  std::string value;
  friend auto operator<=>(const sandbox_id&, const sandbox_id&) = default;
};
struct container_id {
  std::string value;
  friend auto operator<=>(const container_id&, const container_id&) = default;
};

struct sandbox_status {
  std::string id;
  bool ready = false;               ///< false once stopped or broken: it cannot take containers any more
  std::int64_t created_us = 0;      ///< UTC, microseconds since 1970
  std::vector<std::string> ips;     ///< empty with host network
  sandbox_config config;
};

enum class container_state : std::uint8_t { created = 0, running = 1, exited = 2 };

struct container_status {
  std::string id, sandbox;
  container_state state = container_state::created;
  std::int64_t created_us = 0, started_us = 0, finished_us = 0; ///< UTC; 0 = not yet
  std::uint32_t pid = 0;        ///< on the node, while running
  std::int32_t exit_code = 0;   ///< 128 + n when ended by signal n
  std::string reason;           ///< of an exited one: Completed, Error, OOMKilled, StartError
  std::string message;          ///< termination message, or why it did not start
  std::string image_id;         ///< digest of the image's configuration
  std::string image_ref;        ///< name@digest if the image came from a registry, else the id
  container_config config;
  std::int64_t uid = -1, gid = -1;  ///< Of the first process; -1 if the runtime does not report them.
  std::vector<std::int64_t> groups; ///< Its supplemental groups.
};

/// Everything that exists, also what an earlier process made.
struct inventory {
  std::vector<sandbox_status> sandboxes;
  std::vector<container_status> containers;
};

/// A change that nobody asked for, or the end of one that was.
struct container_event {
  /// `broken` is about a sandbox that takes no containers any more: of the status only `sandbox` and the labels of the
  /// configuration are filled in. Stop the sandbox; what ran in it may be dead already.
  enum class kind : std::uint8_t { started = 0, exited = 1, oom = 2, removed = 3, broken = 4 };
  kind what = kind::exited;
  container_status status; ///< after the change
};

struct exec_result {
  std::int32_t exit_code = 0;
  bool timed_out = false; ///< killed by the time limit; the code means nothing then
  std::string out, err;   ///< at most `exec_output_limit` bytes each
};
/// The output of probes and hooks only appears in events, and all containers can run one at the same time.
constexpr std::size_t exec_output_limit = 16 * 1024;

/// Other limits for what runs already.
struct pod_limits {
  std::string sandbox;
  policies::oci::resources pod;
  std::map<std::string, policies::oci::resources> containers; ///< by id; the others keep theirs
};

using policies::metrics::detail;
using policies::metrics::usage;
struct container_usage {
  std::string id, sandbox; ///< id empty: of the pod as a whole
  usage now;
  std::vector<policies::metrics::interface_usage> interfaces; ///< of a pod with a network of its own
  std::int64_t ran_us = 0; ///< since its start, by a clock that nobody sets; 0: nobody knows
  bool has_listeners = false; ///< Whether `listeners` was read
  std::vector<std::string> listeners = {};
  std::string cgroup = {}; ///< Empty on a hollow node
};

/// A session on a container or sandbox. `what.container` and `what.pod` are for texts only.
struct session_request {
  streams::request what;
  std::string sandbox;                ///< port_forward
  std::string container;              ///< exec, attach
  /// logs: the files, oldest first; the last one is followed over its rotations while `container` runs.
  std::vector<std::string> log_files;
};

struct image_info {
  std::string id;                       ///< "sha256:…" of the configuration
  std::vector<std::string> tags;        ///< "docker.io/library/busybox:1.35"
  std::vector<std::string> digests;     ///< "docker.io/library/busybox@sha256:…"
  std::uint64_t size_bytes = 0;         ///< of the compressed layers and the configuration
  std::int64_t user = -1;               ///< the image's numeric user; -1: none or a name
  std::string user_name;                ///< the image's user where it is a name
  std::int32_t opened_by = -1;          ///< of a pull: which of its secrets the registry wanted; -1: none
  bool pinned = false;                  ///< The runtime needs the image, so it must not be collected.
};

struct credentials {
  std::string user, password;
};
struct pull_request {
  std::string image;                ///< as the pod wrote it
  std::vector<credentials> secrets; ///< tried in order, then without
  std::uint64_t id = 0;             ///< The sender chooses it, and uses it to cancel the pull.
};

/// Of a pull under way, in bytes; zeros: not known.
struct pull_progress {
  std::uint64_t done = 0, total = 0;
};

struct disk_usage {
  std::string path;
  std::uint64_t used_bytes = 0, used_inodes = 0;             ///< by images
  std::uint64_t capacity_bytes = 0, available_bytes = 0;     ///< of the file system
  std::uint64_t capacity_inodes = 0, available_inodes = 0;
};

/// What the machine lacks, in the user's words; each a warning unless `fatal`.
struct condition {
  std::string reason;  ///< "NoRoot", "MissingProgram", "NoCapSysResource", …
  std::string message;
  bool fatal = false;  ///< the embedded runtime cannot work here
};
struct version {
  std::string name, version; ///< "troupe-embedded", "1.1.5"
  std::vector<condition> conditions;
};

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
TROUPE_INSPECT(pull_request, x.image, x.secrets, x.id)
TROUPE_INSPECT(disk_usage, x.path, x.used_bytes, x.used_inodes, x.capacity_bytes, x.available_bytes, x.capacity_inodes,
               x.available_inodes)
TROUPE_INSPECT(condition, x.reason, x.message, x.fatal)
TROUPE_INSPECT(version, x.name, x.version, x.conditions)
} // namespace troupe::actors::runtime

#undef TROUPE_INSPECT
