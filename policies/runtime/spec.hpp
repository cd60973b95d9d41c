#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::oci {

/// As whom a process runs.
struct identity {
  std::uint32_t uid = 0, gid = 0;
  std::vector<std::uint32_t> groups; ///< supplementary and primary, without duplicates, sorted
};

/// Works out the user: the security context goes before the image's `user` ("name", "uid", either with ":group").
/// `passwd` and `group` are the contents of the image's files, empty where there are none. Groups that the image lists
/// for the user are added unless the security context forbids it. Fails for a name that the files do not have.
[[nodiscard]] error_or<identity> resolve_identity(std::string_view image_user, const security& secure,
                                                  std::string_view passwd, std::string_view group);

/// A device node as the kernel describes it.
struct device_node {
  std::string path; ///< in the container
  char type = 'c';  ///< 'c' or 'b'
  std::int64_t major = 0, minor = 0;
  std::uint32_t mode = 0666;
  std::string permissions = "rwm";
  std::uint32_t uid = 0, gid = 0;
};

/// What the process that starts containers may give to them.
struct machine_limits {
  std::vector<std::string> capabilities; ///< its bounding set
  std::int64_t oom_score_min = -1000;    ///< lowest that it may set
  bool huge_pages = false;               ///< control groups limit them
  bool oom_groups = false;               ///< control groups of version 2 with memory: a container ends as a whole
  std::vector<std::string> masked_paths = {}; ///< Masked in addition to `masked_paths()`.
  /// The options of the host's cgroup v2 mount; nothing on a host with cgroup v1.
  std::optional<std::vector<std::string>> unified_cgroup_options = {};
};

/// Files that pin the namespaces of the sandbox. Empty: the node's own for net, ipc and uts; a new one for pid.
struct namespace_paths {
  std::string net, ipc, uts, pid;
  std::string user; ///< empty: the node's users
};

struct spec_input {
  sandbox_config pod;
  container_config container;
  image_config image;
  identity who;
  std::string cgroup_path; ///< "/kubepods-x/burstable/pod1/<id>"
  namespace_paths namespaces;
  sandbox_files files;
  std::vector<device_node> devices; ///< of `container.devices`; all of the node's where privileged
  machine_limits machine;
  std::string app_armor;            ///< name of a profile that the kernel has; empty: none
  std::optional<api::json::object> seccomp; ///< the profile where the container names a file
};

/// What a container that is neither privileged nor has an unmasked /proc does not see, and what it cannot write.
[[nodiscard]] const std::vector<std::string>& masked_paths();
[[nodiscard]] const std::vector<std::string>& read_only_paths();

/// The process's argument list: command replaces the entry point and drops the image's arguments, args replaces those
/// only. Fails with "no command specified".
[[nodiscard]] error_or<std::vector<std::string>> arguments(const container_config& container,
                                                           const image_config& image);

/// The OCI runtime configuration (config.json, version 1.0.2) of a container. A privileged one has no seccomp filter,
/// whatever it asks for.
[[nodiscard]] error_or<api::json::object> container_spec(const spec_input& in);

/// The process description of a command in a running container, from the container's own one.
[[nodiscard]] api::json::object exec_process(const api::json::object& spec, const std::vector<std::string>& command,
                                             bool tty);

/// Number of a signal given as "SIGTERM", "TERM" or "15"; 15 for a text that is none.
[[nodiscard]] int signal_number(std::string_view text) noexcept;

/// Content of /etc/resolv.conf; the node's own is passed on where the configuration is empty.
[[nodiscard]] std::string resolv_conf(const dns_config& dns);

/// "CAP_CHOWN" and so on, in the kernel's order (bit n of a capability mask is entry n).
[[nodiscard]] const std::vector<std::string>& capability_names();

/// What a container has that asks for nothing: docker's fourteen.
[[nodiscard]] const std::vector<std::string>& default_capabilities();

/// The names of a mask as in /proc/self/status `CapBnd`.
[[nodiscard]] std::vector<std::string> capabilities_of_mask(std::uint64_t mask);

/// The rule of container runtimes: "ALL" in `add` gives all, "ALL" in `drop` takes all, also those; then single names
/// of `add` are given, at last those of `drop` taken. Unknown ones and those outside of `available` are left out: the
/// kernel would refuse the whole container.
[[nodiscard]] std::vector<std::string> effective_capabilities(const std::vector<std::string>& add,
                                                              const std::vector<std::string>& drop,
                                                              const std::vector<std::string>& available);

} // namespace troupe::policies::oci
