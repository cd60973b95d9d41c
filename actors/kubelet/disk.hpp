#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/volumes/volume_workers.hpp"
#include "net/certificates/pod_key.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/pod/environment.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors::kubelet {

/// One volume to make or to bring up to date.
struct volume_order {
  policies::node::volume_place place;
  policies::node::volume_files files; ///< of content volumes
};
/// The files of a pod.
struct pod_order {
  std::string directory;
  std::vector<volume_order> volumes;
  std::int64_t group = -1; ///< fsGroup; -1: none
  api::time_point now;
};
/// The files of one container.
struct container_order {
  std::vector<policies::node::planned_mount> mounts;
  std::string hosts_file, hosts_text; ///< path to write; empty: none
  std::string termination_file;       ///< to make anew; empty: none
};
/// Logs to look at.
struct log_order {
  std::uint64_t bytes_max = 0;
  std::vector<std::pair<std::string, std::string>> logs; ///< container id and file
};
using disk_limits = std::vector<policies::node::disk_limit>;
/// Mounts with sub paths made and resolved.
using resolved_mounts = std::vector<policies::oci::mount_point>;

/// A file that variables come from, and the directory of its volume.
using env_file_places = std::vector<std::pair<policies::node::env_file, std::string>>;

using measure_atom = caf::atom_constant<caf::atom("measure")>;
using check_limits_atom = caf::atom_constant<caf::atom("limits")>;
using env_files_atom = caf::atom_constant<caf::atom("env_files")>;
using node_log_atom = caf::atom_constant<caf::atom("node_log")>;

/// Does the file work of pods, blocking. Errors are `runtime_failed` with a text for the user.
using disk_actor = caf::typed_actor<
    /// Makes volumes that are not there and brings content volumes up to date, atomically.
    caf::reacts_to<write_atom, shared<pod_order>>,
    /// Prepares the files of a container, and returns its mounts.
    caf::replies_to<start_atom, shared<container_order>>::with<shared<resolved_mounts>>,
    /// Removes a pod's directory, with what is mounted there, and its logs; what is not there is fine.
    caf::reacts_to<remove_atom, std::string, std::string>,
    /// The ids of those logs that are larger than the limit; one `stat` each.
    caf::replies_to<logs_atom, shared<log_order>>::with<std::vector<std::string>>,
    /// What each of them takes, in the same order.
    caf::replies_to<measure_atom, shared<disk_limits>>::with<std::vector<std::int64_t>>,
    /// The index of the first limit that is exceeded, as `du` counts, or the number of limits if none is.
    caf::replies_to<check_limits_atom, shared<disk_limits>>::with<std::uint64_t>,
    /// Reads the files from which a container takes environment variables.
    caf::replies_to<env_files_atom, shared<env_file_places>>::with<shared<policies::node::env_file_texts>>,
    /// The usage of a path's file system, or zeros. Fails while an earlier request for the path hangs.
    caf::replies_to<stats_atom, std::string>::with<policies::metrics::file_system>,
    /// Status code, content type and body for a path below a directory of logs. See `read_node_log`.
    caf::replies_to<node_log_atom, std::string, std::string>::with<std::uint32_t, std::string, std::string>,
    /// Generates a key of this type for a pod certificate, on a worker thread.
    caf::replies_to<make_atom, std::string>::with<net::certificates::pod_key>,
    /// Names in a directory; none if it is not there.
    caf::replies_to<list_atom, std::string>::with<std::vector<std::string>>>;

using disk_inside = disk_actor::extend<volume_work_done>;

struct disk_state {
  static inline const char* name = "kubelet_disk";
};
/// Spawn it with `spawn_blocking`. It rejects requests to delete anything that is not below these two directories.
disk_inside::behavior_type disk(stateful<disk_state, disk_inside::base>* self, const environment_ptr& env,
                                const std::string& pods_dir, const std::string& logs_dir);

} // namespace troupe::actors::kubelet

// Only sent inside of a process: each kubelet has its disk actor beside it.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::net::certificates::pod_key)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::policies::metrics::file_system)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::env_file_places>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::policies::node::env_file_texts>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::pod_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::container_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::log_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::disk_limits)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::log_order>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::disk_limits>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::pod_order>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::container_order>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::resolved_mounts>)

namespace troupe::actors::kubelet {

class disk_client : public basic_client<disk_actor> {
public:
  using basic_client::basic_client;
  auto write_volumes(const shared<pod_order>& order) const { return request(write_atom::value, order); }
  auto prepare_container(const shared<container_order>& order) const { return request(start_atom::value, order); }
  auto remove_pod(const std::string& pod, const std::string& logs) const {
    return request(remove_atom::value, pod, logs);
  }
  auto find_large_logs(const shared<log_order>& order) const { return request(logs_atom::value, order); }
  auto measure(const shared<disk_limits>& places) const { return request(measure_atom::value, places); }
  auto find_exceeded(const shared<disk_limits>& limits) const { return request(check_limits_atom::value, limits); }
  auto read_env_files(const shared<env_file_places>& places) const { return request(env_files_atom::value, places); }
  auto file_system_usage(const std::string& path) const { return request(stats_atom::value, path); }
  auto generate_key(const std::string& type) const { return request(make_atom::value, type); }
  auto list(const std::string& path) const { return request(list_atom::value, path); }
};

struct node_log_page {
  std::uint32_t code;
  std::string content_type, body;
};

/// The response for `/logs/<path>`: a regular file below `root`, or the index of a directory. `path` is
/// percent-encoded. Neither ".." nor a link can lead out of `root`. Of a file larger than `bytes_max`, only the end is
/// returned. Blocks.
[[nodiscard]] node_log_page read_node_log(const std::string& root, std::string_view path,
                                          std::size_t bytes_max = std::size_t{16} << 20);

} // namespace troupe::actors::kubelet
