#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/embedded/pause.hpp"
#include "actors/runtime/embedded/sandbox_files.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/host_logs.hpp"
#include "actors/runtime/interface/memory_program.hpp"
#include "net/netlink/namespace.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include "net/process/user_namespace.hpp"
#include "policies/text/error.hpp"
#include <boost/asio/ip/host_name.hpp>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <future>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace netlink = net::netlink;
namespace oci = policies::oci;

error_or<> machine::write_sandbox_files(const sandbox_record& s) {
  auto& config = s.status.config;
  auto directory = sandbox_files_directory(where_.sandbox(s.status.id));
  auto resolv = oci::resolv_conf(config.dns);
  if (resolv.empty()) resolv = files::read("/etc/resolv.conf", 64 * 1024).value_or("");
  auto hostname = config.hostname.empty() ? boost::asio::ip::host_name() : config.hostname;
  for (auto& [name, content] : {std::pair{"/resolv.conf", resolv}, {"/hostname", hostname + "\n"}}) {
    auto path = directory + name;
    auto present = files::read(path);
    if (present && (present->size() >= content.size() || !content.starts_with(*present))) continue;
    // A truncated file is repaired in place, because running containers have it mounted.
    if (auto done = present ? files::put(path, content) : files::write(path, content, 0644); !done) return done;
  }
  return {};
}

error_or<> machine::mount_shm(const sandbox_record& s) {
  auto shm = where_.sandbox(s.status.id) + "/shm";
  if (auto made = files::make_directories(shm); !made) return made;
  if (::mount("shm", shm.c_str(), "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=1777,size=65536k") != 0)
    return files::errno_failure("mount " + shm);
  return {};
}

namespace {

error_or<> mount_sandbox_files(const std::string& sandbox) {
  const auto etc = sandbox + "/etc";
  if (auto made = files::make_directories(etc); !made) return made;
  if (::mount("tmpfs", etc.c_str(), "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=711,size=256k") != 0)
    return files::errno_failure("mount " + etc);
  return {};
}

} // namespace

/// The first process of the pod's pid namespace: it reaps orphans, and the namespace lives as long as it does.
error_or<> machine::start_pause(sandbox_record& s) {
  auto program = where_.run + "/pause";
  static const memory_program binary("pause", pause_program());
  if (auto done = binary.link_from(program); !done) return done;
  const auto start = [&]() -> error_or<> {
    if (::unshare(CLONE_NEWPID) != 0) return files::errno_failure("unshare");
    auto started = net::process::start({.argv = {program}, .new_session = true});
    if (!started) return tl::unexpected(started.error());
    s.pause_pid = static_cast<std::uint32_t>(started->pid);
    return {};
  };
  if (auto done = std::async(std::launch::async, start).get(); !done) return done;
  s.pause_ticks = start_ticks(s.pause_pid);
  auto group = oci::pause_group(s.cgroup, s.status.id);
  if (auto made = cgroups_.make(group, {}); !made) return made;
  return cgroups_.enter(group, static_cast<int>(s.pause_pid));
}

bool machine::sandbox_lives(const sandbox_record& s) {
  if (s.pause_pid != 0 && !is_running(s.pause_pid, s.pause_ticks)) return false;
  return s.status.config.host_network || netlink::is_pinned(where_.network_namespace(s.status.id));
}

error_or<sandbox_record> machine::make_sandbox(sandbox_record s) {
  auto& config = s.status.config;
  auto directory = where_.sandbox(s.status.id);
  s.status.created_us = env_->now().time_since_epoch().count();
  s.cgroup = oci::cgroup_root(config_.instance) + "/" + config.cgroup_parent;
  if (auto program = containers_.installed_program(config.handler); !program) return tl::unexpected(program.error());
  for (auto& p : config.ports)
    if (p.host_port != 0 && p.proto == oci::protocol::sctp && !config_.external_network)
      return failure(fmt::format(
          "failed to setup network for sandbox \"{}\": host port {}: SCTP is not supported", s.status.id, p.host_port));
  if (config.first_user != 0 && config.share_processes)
    return failure("a pod with hostUsers: false cannot use shareProcessNamespace on this runtime");
  auto make = [&]() -> error_or<> {
    if (auto done = files::make_directories(directory, 0711); !done) return done;
    // Saved before anything is made, so that a crash leaves a sandbox that is not ready instead of a leak. With a pod
    // CIDR or a network result, it counts as one that has to be stopped. An external network stores its result itself.
    if (!config.host_network && config_.external_network) s.network = "{}";
    if (!config.host_network && !config_.external_network) s.pod_cidr = network_.bridge().cidr();
    if (auto done = save(s); !done) return done;
    if (!config.log_directory.empty())
      if (auto done = host_logs(where_.data).prepare_pod(config.log_directory); !done) return done;
    const auto limits = policies::oci::with_pids_limit(config.limits, config_.all_pods);
    if (auto done = cgroups_.make(s.cgroup, limits); !done) return done;
    netlink::namespace_request spaces{.hostname = config.hostname, .sysctls = config.sysctls};
    if (!config.host_network) spaces.net = where_.network_namespace(s.status.id);
    if (!config.host_network) spaces.uts = directory + "/uts";
    if (!config.host_ipc) spaces.ipc = directory + "/ipc";
    if (config.first_user != 0) spaces.user = directory + "/user", spaces.first_user = config.first_user;
    if (!config.host_network) {
      // As container runtimes do: ports below 1024 and ping without a capability, inside the pod's own network.
      spaces.sysctls.emplace("net.ipv4.ip_unprivileged_port_start", "0");
      spaces.sysctls.emplace("net.ipv4.ping_group_range",
                             net::process::in_user_namespace() ? "0 65535" : "0 2147483647");
    }
    if (auto done = netlink::make_namespaces(spaces); !done) return done;
    if (auto done = mount_sandbox_files(directory); !done) return done;
    if (auto done = write_sandbox_files(s); !done) return done;
    if (!config.host_ipc)
      if (auto done = mount_shm(s); !done) return done;
    if (config.share_processes && !config.host_pid)
      if (auto done = start_pause(s); !done) return done;
    if (!config.host_network)
      if (auto done = network_.attach(s); !done) return done;
    s.status.ready = true;
    if (auto done = save(s); !done) return done;
    exits_.watch(s.status.id, s.pause_pid);
    return {};
  };
  if (auto done = make(); !done) {
    report(stop_sandbox(s), "stop the sandbox", s.status.id);
    report(remove_sandbox(s), "remove the sandbox", s.status.id);
    return tl::unexpected(done.error());
  }
  return s;
}

error_or<> machine::stop_sandbox(const sandbox_record& s) {
  network_.forget_ports(s.status.id);
  error_or<> out;
  auto note = [&](error_or<> done) {
    if (!done && out) out = std::move(done);
  };
  auto& config = s.status.config;
  auto directory = where_.sandbox(s.status.id);
  auto stopped = s;
  stopped.status.ready = false;
  // Saved first, so that a crash cannot leave a sandbox that looks ready and has no network. The stop continues if the
  // disk is full.
  if (files::exists(directory)) (void)save(stopped);
  if (s.pause_pid != 0 && start_ticks(s.pause_pid) == s.pause_ticks) {
    if (const auto pause = running_process(s.pause_pid, s.pause_ticks)) kill_and_wait(*pause);
    // Also one that ended by itself is reaped here. Fails at once for a child of an earlier process.
    (void)::waitpid(static_cast<pid_t>(s.pause_pid), nullptr, 0);
  }
  if (!config.host_network) note(network_.detach(s));
  for (auto* name : {"/net", "/ipc", "/uts", "/user"})
    note(netlink::unpin(directory + name));
  for (const auto* name : {"shm", "etc"}) // Their files would keep using memory.
    note(net::owned::directory(directory).unmount(name));
  if (files::exists(directory)) {
    stopped.pause_pid = 0;
    if (out) stopped.pod_cidr.clear(), stopped.network.clear();
    note(save(stopped));
  }
  return out;
}

error_or<> machine::remove_sandbox(const sandbox_record& s) {
  const net::owned::directory sandboxes(where_.sandboxes());
  if (auto done = sandboxes.unmount(s.status.id); !done) return done;
  if (s.status.config.share_processes) (void)cgroups_.remove(own(oci::pause_group(s.cgroup, s.status.id)));
  if (is_last_in_cgroup(where_.sandboxes(), s))
    for (const auto& left : cgroups_.remove(own(s.cgroup)))
      report(tl::unexpected(left), "remove the cgroup", s.status.id);
  return sandboxes.remove(s.status.id);
}

} // namespace troupe::actors::runtime
