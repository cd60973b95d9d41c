#pragma once
#include "actors/runtime/interface/messages.hpp"
#include "policies/runtime/interface/cgroup.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

/// The root cgroup of an instance, or a cgroup strictly below it. Only these can be killed or removed.
class owned_cgroup {
public:
  [[nodiscard]] static owned_cgroup root_of(std::string_view instance);
  /// The root of the instance's systemd slices.
  [[nodiscard]] static owned_cgroup root_slice_of(std::string_view instance);
  /// A path that is not strictly below a root of the instance gives a value that names no cgroup.
  owned_cgroup(std::string_view instance, std::string_view path);

  [[nodiscard]] owned_cgroup child(std::string_view name) const;
  explicit operator bool() const noexcept { return !path_.empty(); }
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

private:
  owned_cgroup() = default;
  std::string path_;
};

/// The control groups of a machine, version 1 or 2, below a mount point that tests replace.
class cgroups {
public:
  explicit cgroups(std::string mount = "/sys/fs/cgroup");

  [[nodiscard]] policies::oci::cgroup_version version() const noexcept { return version_; }
  /// False in a user namespace to which no cgroup is delegated. `open_top`, `make` and `enter` then do nothing.
  [[nodiscard]] bool usable() const noexcept { return usable_; }
  [[nodiscard]] bool has_controller(const std::string& name) const;
  [[nodiscard]] bool limits_huge_pages() const { return has_controller("hugetlb"); }
  /// Without the limits that this machine does not know.
  [[nodiscard]] policies::oci::resources supported(policies::oci::resources limits) const;
  /// Whether the machine's groups are of version 2 and account for memory.
  [[nodiscard]] bool has_oom_groups() const;
  /// Has groups below the mount point take limits. In a container of version 2 its processes are in the way, which the
  /// kernel shows at the top: they move to a group of their own, "/init".
  [[nodiscard]] error_or<> open_top() const;
  /// Makes a group in every hierarchy and sets its limits.
  [[nodiscard]] error_or<> make(const std::string& path, const policies::oci::resources& limits) const;
  /// Puts a process into the group.
  [[nodiscard]] error_or<> enter(const std::string& path, int pid) const;
  [[nodiscard]] bool exists(const owned_cgroup& group) const;
  /// The PIDs in the cgroup and in those below it.
  [[nodiscard]] std::vector<int> processes(const owned_cgroup& group) const;
  /// Sends SIGKILL to these processes. Returns false if some remain after the timeout.
  bool kill_processes(const owned_cgroup& group, std::chrono::milliseconds timeout) const;
  /// The names of the cgroups directly below it, in any hierarchy.
  [[nodiscard]] std::set<std::string> children(const owned_cgroup& group) const;
  /// What the processes of the group use, and those of the groups below it.
  [[nodiscard]] usage read(const std::string& path, detail wanted = detail::all) const;
  /// How many processes of the group the kernel killed for lack of memory.
  [[nodiscard]] std::uint64_t oom_kills(const std::string& path) const;
  /// Removes the group and all below it, in every hierarchy; answers the directories that stay.
  [[nodiscard]] std::vector<std::string> remove(const owned_cgroup& group) const;

private:
  [[nodiscard]] std::string file(std::string_view controller, const std::string& path, std::string_view name) const;

  std::string mount_;
  policies::oci::cgroup_version version_;
  bool usable_ = true;
  std::vector<std::string> hierarchies_; ///< directories of the mounted hierarchies
};

} // namespace troupe::actors::runtime
