#include "actors/runtime/embedded/cgroups.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/process.hpp"
#include "net/process/user_namespace.hpp"
#include "policies/runtime/interface/usage.hpp"
#include "policies/runtime/slice.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cerrno>
#include <charconv>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

namespace {

std::vector<int> pids_in(const std::string& procs_file) {
  std::vector<int> out;
  auto text = files::read(procs_file).value_or("");
  for (const char* at = text.data(); at < text.data() + text.size();) {
    int pid = 0;
    auto [end, ec] = std::from_chars(at, text.data() + text.size(), pid);
    if (ec != std::errc{}) break;
    out.push_back(pid);
    at = end + 1;
  }
  return out;
}

} // namespace

owned_cgroup owned_cgroup::root_of(std::string_view instance) {
  owned_cgroup out;
  if (instance.find('/') == instance.npos) out.path_ = oci::cgroup_root(instance);
  return out;
}

owned_cgroup owned_cgroup::root_slice_of(std::string_view instance) {
  owned_cgroup out;
  if (root_of(instance)) out.path_ = oci::slice_root(instance);
  return out;
}

owned_cgroup::owned_cgroup(std::string_view instance, std::string_view path) {
  for (const auto& root : {root_of(instance), root_slice_of(instance)})
    if (path.starts_with(root.path_ + "/")) *this = root.child(path.substr(root.path_.size() + 1));
}

owned_cgroup owned_cgroup::child(std::string_view name) const {
  owned_cgroup out;
  if (*this && net::owned::is_strictly_below(name)) out.path_ = fmt::format("{}/{}", path_, name);
  return out;
}

cgroups::cgroups(std::string mount) : mount_(std::move(mount)) {
  version_ = files::exists(mount_ + "/cgroup.controllers") ? oci::cgroup_version::v2 : oci::cgroup_version::v1;
  usable_ = !net::process::in_user_namespace() || ::access(file("pids", "", "").c_str(), W_OK) == 0;
  if (version_ == oci::cgroup_version::v2) {
    hierarchies_.push_back(mount_);
    return;
  }
  for (auto& name : files::names(mount_)) {
    struct stat s {};
    auto path = mount_ + "/" + name;
    if (name == "unified" && !files::exists(path + "/cgroup.controllers")) continue; // An unused mount point
    // "cpu" and "cpuacct" are often links to "cpu,cpuacct".
    if (::lstat(path.c_str(), &s) == 0 && S_ISDIR(s.st_mode)) hierarchies_.push_back(path);
  }
}

std::string cgroups::file(std::string_view controller, const std::string& path, std::string_view name) const {
  if (version_ == oci::cgroup_version::v2) return fmt::format("{}{}/{}", mount_, path, name);
  return fmt::format("{}/{}{}/{}", mount_, controller, path, name);
}

bool cgroups::has_controller(const std::string& name) const {
  if (version_ == oci::cgroup_version::v1) return files::exists(mount_ + "/" + name);
  const auto available = files::read(mount_ + "/cgroup.controllers").value_or("");
  return std::ranges::count(text::split(text::trim(available), ' '), name) > 0;
}

oci::resources cgroups::supported(oci::resources limits) const {
  if (!limits.huge_pages.empty() && !limits_huge_pages()) limits.huge_pages.clear();
  if (limits.swap_limit_bytes >= 0 && !has_oom_groups()) limits.swap_limit_bytes = -1;
  return limits;
}

bool cgroups::has_oom_groups() const { return version_ == oci::cgroup_version::v2 && has_controller("memory"); }

error_or<> cgroups::open_top() const {
  if (version_ == oci::cgroup_version::v1 || !usable_) return {};
  // In a cgroup that has processes, the kernel rejects the memory controller but accepts cpu and pids. The cgroup then
  // becomes threaded, and no process can leave it. So the processes move first, and one write enables all controllers.
  std::vector<std::string> controllers;
  for (const std::string name : {"cpu", "memory", "pids"})
    if (has_controller(name)) controllers.push_back("+" + name);
  const auto open = [&] { return files::put(mount_ + "/cgroup.subtree_control", text::join(controllers, " ")); };
  // The top of the whole machine may have processes and groups with limits, and does not have this file.
  if (!files::exists(mount_ + "/cgroup.events")) return open();
  // Some may start others meanwhile.
  constexpr int tries = 10;
  for (int i = 1;; ++i) {
    for (int pid : pids_in(mount_ + "/cgroup.procs")) {
      if (::mkdir((mount_ + "/init").c_str(), 0755) != 0 && errno != EEXIST)
        return files::errno_failure("create cgroup /init");
      (void)enter("/init", pid);
    }
    if (auto done = open(); done || i == tries) return done;
  }
}

error_or<> cgroups::make(const std::string& path, const oci::resources& limits) const {
  if (!usable_) return {};
  const auto durations_of = [](const char* operation) {
    return actors::metrics::instruments::instance().measure(
        {"kubelet_cgroup_manager_duration_seconds", "histogram", "[ALPHA] Duration of cgroup operations in seconds."},
        {{"operation_type", operation}}, {0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10});
  };
  static const auto creations = durations_of("create"), updates = durations_of("update");
  const actors::metrics::scoped_timer timer(files::exists(file("pids", path, "")) ? *updates : *creations);
  for (std::string controller : {"cpu", "memory", "pids", "hugetlb"}) {
    auto base = version_ == oci::cgroup_version::v2 ? mount_ : mount_ + "/" + controller;
    if (!files::exists(base)) continue;
    for (std::size_t at = 1; at <= path.size(); ++at) {
      if (at < path.size() && path[at] != '/') continue;
      if (version_ == oci::cgroup_version::v2) {
        auto slash = path.rfind('/', at - 1);
        // Fine if some controller is not available there: writing a limit says so.
        for (auto* c : {"+cpu", "+memory", "+pids", "+hugetlb"})
          (void)files::put(base + path.substr(0, slash) + "/cgroup.subtree_control", c);
      }
      const auto directory = base + path.substr(0, at);
      if (::mkdir(directory.c_str(), 0755) != 0 && errno != EEXIST)
        return files::errno_failure("create cgroup " + path);
      // runc walks this path as the root user of a pod's user namespace, and the node's umask would keep it out.
      (void)net::owned::directory(directory).set_mode(0755);
    }
    if (version_ == oci::cgroup_version::v2) break; // All controllers share one hierarchy.
  }
  for (auto& w : oci::limit_writes(version_, supported(limits)))
    if (auto done = files::put(file(w.controller, path, w.file), w.value); !done) return done;
  return {};
}

error_or<> cgroups::enter(const std::string& path, int pid) const {
  if (!usable_) return {};
  auto text = fmt::to_string(pid);
  if (version_ == oci::cgroup_version::v2) return files::put(file("", path, "cgroup.procs"), text);
  for (auto* controller : {"cpu", "memory", "pids"})
    if (auto done = files::put(file(controller, path, "cgroup.procs"), text); !done) return done;
  return {};
}

bool cgroups::exists(const owned_cgroup& group) const {
  return group && files::exists(file("pids", group.path(), ""));
}

std::vector<int> cgroups::processes(const owned_cgroup& group) const {
  std::vector<int> out;
  if (!group) return out;
  (void)net::owned::directory(file("pids", group.path(), "")).walk([&](const net::owned::entry& e) {
    if (e.name != "cgroup.procs") return true;
    auto found = pids_in(fmt::format("/proc/self/fd/{}/{}", e.parent, e.name));
    out.insert(out.end(), found.begin(), found.end());
    return true;
  });
  return out;
}

bool cgroups::kill_processes(const owned_cgroup& group, std::chrono::milliseconds timeout) const {
  return net::owned::kill_all([&] { return processes(group); }, timeout);
}

std::set<std::string> cgroups::children(const owned_cgroup& group) const {
  std::set<std::string> out;
  if (!group) return out;
  for (auto& h : hierarchies_) {
    std::error_code ec, ignored;
    for (std::filesystem::directory_iterator it(h + group.path(), ec), end; !ec && it != end; it.increment(ec))
      if (it->is_directory(ignored)) out.insert(it->path().filename().string());
  }
  return out;
}

usage cgroups::read(const std::string& path, detail wanted) const {
  auto text = [&](std::string_view controller, std::string_view name) {
    return files::read(file(controller, path, name)).value_or("");
  };
  return policies::metrics::usage_of_group(version_, text, wanted);
}

std::uint64_t cgroups::oom_kills(const std::string& path) const {
  auto* name = version_ == oci::cgroup_version::v2 ? "memory.events" : "memory.oom_control";
  return oci::stat_value(files::read(file("memory", path, name)).value_or(""), "oom_kill");
}

std::vector<std::string> cgroups::remove(const owned_cgroup& group) const {
  std::vector<std::string> stay;
  if (!group) return stay;
  for (auto& h : hierarchies_) {
    const auto top = h + group.path();
    if (::rmdir(top.c_str()) == 0 || errno == ENOENT) continue;
    // The files of a cgroup cannot be unlinked. They disappear with their directory.
    (void)net::owned::directory(top).walk([](const net::owned::entry& e) {
      if (S_ISDIR(e.self.status().st_mode)) ::unlinkat(e.parent, e.name.c_str(), AT_REMOVEDIR);
      return true;
    });
    if (::rmdir(top.c_str()) != 0 && errno != ENOENT) stay.push_back(top);
  }
  return stay;
}

} // namespace troupe::actors::runtime
