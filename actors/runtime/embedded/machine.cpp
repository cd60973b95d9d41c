#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "actors/runtime/embedded/conmon.hpp"
#include "actors/runtime/embedded/container_log_writer.hpp"
#include "actors/runtime/embedded/exec.hpp"
#include "actors/runtime/embedded/log_rotation.hpp"
#include "actors/runtime/embedded/overlay_probe.hpp"
#include "actors/runtime/embedded/usage.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/host_logs.hpp"
#include "actors/runtime/stop_order.hpp"
#include "net/cni/plugin.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include <algorithm>
#include <atomic>
#include <csignal>
#include <fmt/format.h>
#include <future>
#include <spdlog/spdlog.h>
#include <sys/resource.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

/// Returns the errors of `remove` for all items. Threads overlap the waits for the kernel, which dominate: deleting one
/// network interface takes tens of milliseconds.
template <class Item, class Remove>
std::vector<std::string> in_parallel(const std::vector<Item>& items, Remove remove) {
  constexpr std::size_t threads_max = 16;
  std::vector<error_or<>> outcomes(items.size());
  std::atomic<std::size_t> next = 0;
  std::vector<std::future<void>> threads(std::min(threads_max, items.size()));
  for (auto& thread : threads)
    thread = std::async(std::launch::async, [&] {
      for (auto i = next++; i < items.size(); i = next++)
        outcomes[i] = remove(items[i]);
    });
  for (auto& thread : threads)
    thread.get();
  std::vector<std::string> errors;
  for (const auto& done : outcomes)
    if (!done) errors.push_back(done.error().message());
  return errors;
}

} // namespace

machine::machine(embedded_config config, environment_ptr env, std::shared_ptr<io_thread> io)
  : config_(std::move(config)), env_(std::move(env)), io_(std::move(io)) {
  if (!cgroup_setup_) spdlog::error("runtime: control_groups_closed why=\"{}\"", cgroup_setup_.error());
  // Configurations of containers lie there, with what their environment has from Secrets.
  for (auto& path :
       {where_.run, where_.sandboxes(), where_.containers(), where_.exits(), where_.layers()})
    if (auto made = files::make_directories(path, 0700); !made) spdlog::error("runtime: {}", made.error());
}

std::vector<condition> machine::conditions() {
  // A host that cannot run pods is checked each time, so that the node becomes Ready soon after the fix.
  if (std::ranges::any_of(host_conditions_, &condition::fatal) ||
      std::chrono::abs(env_->now() - host_checked_at_) >= std::chrono::minutes(1)) {
    host_conditions_ = probe_machine(config_);
    host_checked_at_ = env_->now();
  }
  auto out = host_conditions_;
  network_.report(out);
  if (!cgroup_setup_) cgroup_setup_ = cgroups_.open_top();
  // In the host's root cgroup, the init system may already have enabled the controllers that pods need.
  if (!cgroup_setup_)
    out.push_back({"NoCgroupControllers",
                   fmt::format("cannot enable the cgroup controllers: {}; to run pods inside a container, give it a "
                               "writable /sys/fs/cgroup and its own cgroup namespace",
                               cgroup_setup_.error()),
                   files::exists("/sys/fs/cgroup/cgroup.events")});
  return out;
}

error_or<> machine::update_qos(const policies::oci::limits_by_cgroup& pods) {
  return apply_qos(pods, config_.all_pods, std::bind_front(&cgroups::make, &cgroups_));
}

/// The kernel refuses a container more than its pod has: the pod gets room first, and becomes narrower last.
error_or<> machine::resize(const sandbox_record& s, const policies::oci::resources& before,
                           const std::vector<container_record>& containers) {
  if (auto fits = check_memory_limits(cgroups_, s, containers); !fits) return fits;
  auto& wanted = s.status.config.limits;
  if (auto done = cgroups_.make(s.cgroup, policies::oci::wider(before, wanted)); !done) return done;
  for (auto& c : containers) {
    if (auto done = cgroups_.make(c.cgroup, c.status.config.limits); !done) return done;
    if (auto done = containers_.save(c); !done) return done;
  }
  // With cgroup v1, this fails until the kernel has released the cgroups of stopped containers with a higher quota.
  if (auto done = cgroups_.make(s.cgroup, wanted); !done) return done;
  return save(s);
}

error_or<> machine::rotate_log(const container_record& c, std::uint32_t keep) {
  if (auto done = host_logs(where_.data).prepare(c.status.config.log_path); !done) return done;
  const auto bundle = where_.container(c.status.id);
  return rotate_log_file(c.status.config, api::format_time(env_->now()), keep, [&] {
    // A log writer notices the new file by itself.
    return container_log_writer(bundle).pid() != 0 ? create_log_file(c.status.config.log_path)
                                                   : conmon_control(bundle, conmon_reopen_log);
  });
}

std::vector<container_usage> machine::stats(const std::vector<sandbox_record>& sandboxes,
                                            const std::vector<container_record>& containers, detail wanted) {
  return usage_of(cgroups_, *env_, sandboxes, containers, wanted);
}

void machine::exec(const container_record& c, const std::vector<std::string>& command, std::uint32_t limit_ms,
                   std::stop_token stop, std::function<void(exec_result)> done) {
  auto in_container = [groups = cgroups_, group = own(c.cgroup), init = static_cast<int>(c.status.pid)](int pid) {
    // A timeout must spare the container's main processes, even if the command's PID was reused by one of them.
    if (::getpgid(pid) == ::getpgid(init)) return false;
    return std::ranges::count(groups.processes(group), pid) > 0;
  };
  io_->post([me = shared_from_this(), id = c.status.id, command, limit_ms, stop, in_container, done = std::move(done)] {
    run_command(me->where_, *me->io_, id, command, limit_ms, stop, in_container, done);
  });
}

void machine::end_everything() {
  stop_volume_users_first(config_.data_dir, recover().containers, [this](std::vector<container_record> containers) {
    using clock = std::chrono::steady_clock;
    constexpr std::chrono::seconds kill_limit{2};
    std::multimap<clock::time_point, container_record> ending; // By the end of their grace periods.
    const auto now = clock::now();
    for (auto& c : containers) {
      if (c.status.state != container_state::running) continue;
      const auto grace = grace_period(c.status.config);
      (void)signal(c, c.stop_signal);
      ending.emplace(now + grace, std::move(c));
    }
    for (auto& [end, c] : ending) {
      auto left = std::max(end - clock::now(), clock::duration{});
      const auto process = running_process(c.status.pid, c.start_ticks);
      if (!process || process->wait(std::chrono::ceil<std::chrono::milliseconds>(left))) continue;
      (void)signal(c, SIGKILL);
      process->wait(kill_limit);
    }
  });
}

std::vector<std::string> machine::purge_everything(bool images) {
  std::vector<std::string> left;
  auto note = [&](const error_or<>& done) {
    if (!done) left.push_back(done.error().message());
  };
  auto found = recover();
  std::vector<net::owned::process> watchers;
  for (auto& c : found.containers) {
    const auto bundle = where_.container(c.status.id);
    const auto pid = conmon_pid(bundle);
    if (auto conmon = net::owned::process::verified(pid, [&] { return conmon_pid(bundle) == pid; }))
      watchers.push_back(std::move(*conmon));
    note(signal(c, SIGKILL));
  }
  for (auto& conmon : watchers)
    if (!conmon.wait(kill_timeout)) kill_and_wait(conmon);
  for (auto& error : in_parallel(found.containers, [this](const auto& c) { return remove_container(c); }))
    left.push_back(error);
  // A plugin such as Calico needs the API, which may have stopped with this node. The pod's interface is deleted with
  // its namespace, and the next start repeats DEL unless the data is purged.
  const auto warn = [](const std::string& error) { spdlog::warn("runtime: pod_ip_not_released error=\"{}\"", error); };
  std::ranges::for_each(network_.detach_orphans(), warn);
  const auto stop = [&](const auto& s) {
    const auto stopped = stop_sandbox(s);
    if (stopped || !files::exists(where_.attachment(s.status.id))) return stopped;
    warn(stopped.error().message());
    return error_or<>();
  };
  for (auto& error : in_parallel(found.sandboxes, stop)) left.push_back(error);
  for (auto& s : found.sandboxes) note(remove_sandbox(s));
  note(network_.withdraw(images));
  for (auto& stay : network_.bridge().remove()) left.push_back(stay);
  const auto root = owned_cgroup::root_of(config_.instance);
  cgroups_.kill_processes(root, kill_timeout);
  for (auto& stay : cgroups_.remove(root)) left.push_back("cgroup " + stay);
  for (auto& path : {where_.run, where_.layers()}) {
    const net::owned::directory directory(path);
    note(directory.unmount_content());
    note(directory.remove_self());
  }
  if (images) note(net::owned::directory(where_.images()).remove_self());
  if (images) note(net::owned::directory(where_.attachments()).remove_self());
  return left;
}

void end_containers(const embedded_config& config) {
  machine(config, environment::production(), std::make_shared<io_thread>()).end_everything();
}

std::vector<std::string> purge(const embedded_config& config, bool images) {
  machine m(config, environment::production(), std::make_shared<io_thread>());
  return m.purge_everything(images);
}

namespace {

void check_programs(const embedded_config& config, std::vector<condition>& out) {
  for (auto [program, package] : {std::pair{"runc", "runc"}, {"conmon", "conmon"}})
    if (net::process::find_program(program).empty())
      out.push_back({"MissingProgram", fmt::format("{} is not installed (Debian package {})", program, package), true});
  if (config.external_network) return;
  for (auto* plugin : {"bridge", "host-local", "portmap"})
    if (net::cni::find_plugin(config.cni_path, plugin).empty())
      out.push_back(
          {"MissingProgram",
           fmt::format("the CNI plugin {} was not found in {} (Debian package containernetworking-plugins)", plugin,
                       config.cni_path),
           true});
}

void check_rights(std::vector<condition>& out) {
  if (::geteuid() != 0) {
    out.push_back(
        {"NoRoot", "the embedded runtime needs root; without it use --runtime hollow, which runs no containers", true});
    return;
  }
  auto limits = machine_limits();
  auto has = [&](std::string_view name) {
    return std::find(limits.capabilities.begin(), limits.capabilities.end(), name) != limits.capabilities.end();
  };
  for (auto* needed : {"CAP_SYS_ADMIN", "CAP_NET_ADMIN", "CAP_MKNOD"})
    if (!has(needed))
      out.push_back({"NoCapability",
                     fmt::format("this process lacks {}, which is required to start containers; if it runs in a "
                                 "container, add --privileged",
                                 needed),
                     true});
  if (!has("CAP_SYS_RESOURCE"))
    out.push_back({"NoCapSysResource",
                   fmt::format("this process lacks CAP_SYS_RESOURCE: the OOM score of containers is never set below {}",
                               limits.oom_score_min), false});
  rlimit files{};
  constexpr rlim_t files_wanted = 4096;
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_max < files_wanted)
    out.push_back({"FewFiles",
                   fmt::format("the limit of open files is {}, which restricts the number of pods; raise it with "
                               "'ulimit -n' or LimitNOFILE",
                               files.rlim_max),
                   false});
}

} // namespace

std::vector<condition> probe_machine(const embedded_config& config) {
  std::vector<condition> out;
  check_rights(out);
  check_programs(config, out);
  if (auto subnet = net::cni::parse_pod_cidrs(config.pod_cidr); !subnet)
    out.push_back({"BadSubnet", subnet.error().message(), true});
  const cgroups groups;
  const bool v2 = groups.version() == policies::oci::cgroup_version::v2;
  if (!v2 && !files::exists("/sys/fs/cgroup/memory"))
    out.push_back({"NoCgroups", "no cgroups are mounted at /sys/fs/cgroup", true});
  if (!groups.usable())
    out.push_back({"NoCgroupDelegation",
                   "no cgroup is delegated to this user namespace: limits are not enforced, and usage is not measured",
                   false});
  if (::geteuid() == 0)
    if (auto unsuitable = probe_overlays(layout(config).layers())) out.push_back(std::move(*unsuitable));
  return out;
}

} // namespace troupe::actors::runtime
