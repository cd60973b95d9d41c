#include "tools/local_cluster/supervisor.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/netlink/namespace.hpp"
#include "net/nftables/client.hpp"
#include "policies/diagnostics/chaos/app/order.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include "tools/chaos/app/fault_rules.hpp"
#include "tools/chaos/app/run_clock.hpp"
#include "tools/chaos/live/layout.hpp"
#include "tools/local_cluster/fault_records.hpp"
#include "tools/local_cluster/forwarding.hpp"
#include "tools/local_cluster/machine_route.hpp"
#include "tools/local_cluster/node.hpp"
#include "tools/local_cluster/rootless.hpp"
#include "tools/local_cluster/temporary.hpp"
#include "tools/local_cluster/uplink.hpp"
#include "tools/troupe/background.hpp"
#include <atomic>
#include <csignal>
#include <cstring>
#include <deque>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <future>
#include <map>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::tools::local_cluster {

namespace {

/// The part of the supervisor that injects and ends node faults. Each step derives the state of all nodes from the
/// active faults, so faults can overlap and a failed step is retried.
class node_faults {
public:
  /// Discards the faults of an earlier supervisor, whose nodes ended with it.
  node_faults(const cluster_spec& spec, std::deque<node>& nodes);

  /// Does not throw. An error goes to the log and to the status of the faults.
  void step();
  [[nodiscard]] bool idle() const { return faults_.empty(); }
  /// Whether a fault has stopped the node, so that it must not be restarted.
  [[nodiscard]] bool holds(std::int64_t number) const { return stopped_.contains(number); }

private:
  using fault_type = policies::chaos::app::fault_type;
  enum class phase : std::uint8_t { waiting, active, ending };
  struct entry {
    fault_request request;
    std::int64_t start_ms = 0;
    phase state = phase::waiting;
    fault_status status{};
    std::set<std::int64_t> filtering{}; ///< The nodes that have the rules of a partition
    std::string table{};
  };

  void accept(const std::string& id);
  void move_probes();
  [[nodiscard]] bool is_hit(std::int64_t number, fault_type type) const;
  void update_node(std::int64_t number);
  void update_partition(entry& fault, std::int64_t number) const;
  /// Returns true if the fault is over.
  bool report(const std::string& id, entry& fault) const;
  /// Returns false after an error.
  bool attempt(const std::function<void()>& action);

  const cluster_spec& spec_;
  std::deque<node>& nodes_;
  fault_records records_;
  std::map<std::string, entry> faults_;
  std::set<std::int64_t> stopped_, powered_off_;
  std::map<std::int64_t, std::future<void>> shutdowns_;
  std::int64_t probe_node_ = 1, sequence_ = 0;
  std::string last_error_;
};

using chaos::app::now_ms;

/// Requests of HTTP checks that started on a node get this long to finish before the node fails.
constexpr std::int64_t probe_move_ms = 1000;

/// Returns the result of `work`, which runs in the node's network namespace.
template <class Work> auto in_node_network(const cluster_spec& spec, std::int64_t number, Work work) {
  decltype(work()) result;
  const auto path = "/run/netns/" + chaos::live::namespace_of(spec.name, static_cast<std::uint64_t>(number));
  unwrap(net::netlink::in_network(path, [&] { result = work(); }));
  return result;
}

node_faults::node_faults(const cluster_spec& spec, std::deque<node>& nodes)
    : spec_(spec), nodes_(nodes), records_(spec) {
  std::signal(SIGUSR1, [](int) {}); // It only interrupts the supervisor's wait.
  records_.remove_all();
}

void node_faults::step() {
  const auto requested = records_.ids();
  for (const auto& id : requested)
    if (!faults_.contains(id)) attempt([&] { accept(id); });
  if (idle()) return;
  for (auto& [id, fault] : faults_) {
    if (fault.state == phase::waiting && now_ms() >= fault.start_ms) fault.state = phase::active;
    if (fault.status.until_ms != 0 && now_ms() >= fault.status.until_ms) fault.state = phase::ending;
    if (fault.state != phase::ending && std::ranges::count(requested, id) == 0)
      fault.status.error = "it ended early, because of 'troupe chaos heal' or an interruption";
    if (!fault.status.error.empty()) fault.state = phase::ending;
  }
  bool complete = true;
  for (std::int64_t number = 1; number <= std::ssize(nodes_); ++number)
    complete = attempt([&] { update_node(number); }) && complete;
  for (auto next = faults_.begin(); next != faults_.end();) {
    const auto each = next++;
    attempt([&] {
      if (!complete)
        records_.write(each->first, each->second.status);
      else if (report(each->first, each->second))
        faults_.erase(each);
    });
  }
}

bool node_faults::attempt(const std::function<void()>& action) try {
  action();
  return true;
} catch (const std::exception& error) {
  // Unlike `fmt::print`, this does not throw if the disk is full.
  if (std::exchange(last_error_, error.what()) != error.what())
    std::fprintf(stderr, "A node fault failed: %s\n", error.what());
  for (auto& [id, fault] : faults_)
    fault.status.error = error.what();
  return false;
}

void node_faults::accept(const std::string& id) {
  const auto request = records_.request(id);
  if (!request) return;
  auto& fault = faults_[id] = entry{.request = *request, .table = fmt::format("node-partition-{}", ++sequence_)};
  const auto& hit = request->nodes;
  if (hit.empty() || *hit.begin() < 1 || *hit.rbegin() > std::ssize(nodes_)) {
    fault.status.error = "the request is invalid, or names a node that the cluster does not have";
    return;
  }
  fmt::print(stderr, "Injecting {} into the nodes {} for {} ms\n", info_of(request->type).name, fmt::join(hit, ", "),
             request->for_ms);
  if (hit.contains(1) || hit.contains(probe_node_)) fault.start_ms = now_ms() + probe_move_ms;
  move_probes();
  records_.write(id, fault.status);
}

void node_faults::move_probes() {
  const auto is_spared = [&](std::int64_t number) {
    return nodes_[static_cast<std::size_t>(number - 1)].is_running() &&
           std::ranges::none_of(faults_, [&](const auto& each) {
             return each.second.state != phase::ending && each.second.request.nodes.contains(number);
           });
  };
  for (std::int64_t number = 1; number <= std::ssize(nodes_) && !is_spared(probe_node_); ++number)
    if (is_spared(number)) probe_node_ = number;
  const auto network = chaos::live::namespace_of(spec_.name, static_cast<std::uint64_t>(probe_node_));
  unwrap(actors::runtime::files::write(probe_network_file, fmt::format("{} {}", network, ++sequence_)));
}

bool node_faults::is_hit(std::int64_t number, fault_type type) const {
  return std::ranges::any_of(faults_, [&](const auto& each) {
    const auto& request = each.second.request;
    return each.second.state == phase::active && request.type == type && request.nodes.contains(number);
  });
}

void node_faults::update_node(std::int64_t number) {
  auto& host = nodes_[static_cast<std::size_t>(number - 1)];
  const bool reboots = is_hit(number, fault_type::reboot);
  if (reboots && stopped_.insert(number).second)
    shutdowns_[number] = std::async(std::launch::async, [&host] { host.shut_down(); });
  if (const auto found = shutdowns_.find(number); found != shutdowns_.end()) {
    if (found->second.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    shutdowns_.erase(found);
    powered_off_.insert(number);
    host.power_off();
  }
  if (powered_off_.contains(number))
    for (auto& [id, fault] : faults_)
      fault.filtering.erase(number);
  if (reboots || is_hit(number, fault_type::power_loss) || is_hit(number, fault_type::zone_loss)) {
    stopped_.insert(number);
    if (powered_off_.insert(number).second) host.power_off();
    return;
  }
  if (powered_off_.contains(number)) {
    host.power_off(); // An earlier attempt may have failed halfway.
    host.power_on();
    powered_off_.erase(number);
  }
  for (auto& [id, fault] : faults_)
    if (fault.request.type == fault_type::node_partition) update_partition(fault, number);
  if (is_hit(number, fault_type::control_plane_outage)) {
    stopped_.insert(number);
    host.kill_process();
  } else if (holds(number)) {
    host.start();
    stopped_.erase(number);
    move_probes();
  }
}

void node_faults::update_partition(entry& fault, std::int64_t number) const {
  if ((fault.state == phase::active) == fault.filtering.contains(number)) return;
  if (fault.state != phase::active) {
    fault.status.packets +=
        unwrap(in_node_network(spec_, number, [&] { return chaos::app::remove_fault_table(fault.table); }));
    fault.filtering.erase(number);
    return;
  }
  std::vector<std::string> other_side;
  for (std::int64_t other = 1; other <= std::ssize(nodes_); ++other)
    if (fault.request.nodes.contains(other) != fault.request.nodes.contains(number))
      other_side.push_back(chaos::live::hardware_address(static_cast<std::uint64_t>(other)));
  const auto rules = chaos::app::node_partition_rules(other_side, fault.table);
  unwrap(in_node_network(spec_, number, [&] { return net::nftables::commit(rules); }));
  fault.filtering.insert(number);
}

bool node_faults::report(const std::string& id, entry& fault) const {
  if (std::ranges::any_of(fault.request.nodes, [&](auto number) { return shutdowns_.contains(number); })) return false;
  if (fault.state == phase::active && fault.status.until_ms == 0) {
    fault.status.until_ms = now_ms() + fault.request.for_ms;
    records_.write(id, fault.status);
  }
  if (fault.state != phase::ending) return false;
  fault.status.ended = true;
  records_.remove_request(id);
  records_.write(id, fault.status);
  return true;
}

namespace process = net::process;

constexpr int ready_fd = 3;
constexpr int restart_delay_ms = 1000, fault_step_ms = 200;
volatile std::sig_atomic_t stop_requested = 0;
std::atomic<bool> nodes_added = false;
constexpr const char* delegated_variable = "TROUPE_CGROUP_DELEGATED";

std::string lock_file(const cluster_spec& spec) { return spec.directory() + "/supervisor.lock"; }

void check(int result, std::string_view action) {
  if (result != 0) throw command_error(fmt::format("cannot {}: {}", action, std::strerror(errno)));
}

void mount_tmpfs(const char* path) {
  check(::mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV, "mode=755"), fmt::format("mount {}", path));
}

/// An ordinary user cannot create /run/netns. slirp4netns still needs the machine's resolv.conf, which may be in /run.
void replace_run_directory() {
  std::error_code missing;
  const auto resolver = std::filesystem::canonical("/etc/resolv.conf", missing).parent_path();
  const process::fd original(::open(resolver.c_str(), O_PATH | O_CLOEXEC));
  mount_tmpfs("/run");
  check(::mkdir("/run/netns", 0755), "create /run/netns");
  if (!resolver.string().starts_with("/run/")) return;
  std::filesystem::create_directories(resolver);
  check(::mount(fmt::format("/proc/self/fd/{}", original.number()).c_str(), resolver.c_str(), nullptr, MS_BIND | MS_REC,
                nullptr),
        "mount the resolver's directory");
}

/// Afterwards, the names of network namespaces are invisible to the machine, and vanish with this process.
void isolate_mounts() {
  check(::unshare(CLONE_NEWNS), "create a mount namespace");
  check(::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr), "stop the propagation of mounts");
  check(::mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr), "mount /proc");
  if (::mkdir("/run/netns", 0755) != 0 && errno != EEXIST) replace_run_directory();
  mount_tmpfs("/run/netns");
  if (!std::getenv(delegated_variable)) return;
  mount_tmpfs("/sys/fs/cgroup"); // A file system cannot be mounted directly on itself.
  check(::mount("cgroup2", "/sys/fs/cgroup", "cgroup2", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr),
        "mount the cgroups");
}

process::child start_network(const cluster_spec& spec) {
  for (const auto& command : chaos::live::bridge_commands(spec.name))
    run_or_throw(command);
  return start_uplink(chaos::live::namespace_of(spec.name, 0), spec.ports);
}

void start_nodes(std::deque<node>& nodes) {
  // The members of the store need each other, so all start before any is awaited.
  std::vector<node*> joining;
  for (auto& each : nodes) {
    if (&each == &nodes.front() || each.has_joined())
      each.start();
    else
      joining.push_back(&each);
  }
  nodes.front().await_ready();
  for (auto* each : joining)
    each->join(nodes.front());
  for (auto& each : nodes)
    each.await_ready();
}

/// A node that cannot be added must not stop the others.
void start_added_nodes(cluster_spec& spec, std::deque<node>& nodes) try {
  spec.nodes = load_spec(spec.name).nodes;
  for (const auto& each : nodes)
    each.write_etc_files();
  while (std::ssize(nodes) < spec.nodes) {
    nodes.emplace_back(spec, std::ssize(nodes) + 1).join(nodes.front());
    nodes.back().await_ready();
  }
} catch (const command_error& error) {
  fmt::print(stderr, "Cannot add a node: {}\n", error.what());
}

} // namespace

void start_supervisor(const cluster_spec& spec) {
  const auto log = open_log(spec.directory());
  auto ready = make_pipe();
  // Only this thread's children get the new namespace.
  unwrap(std::async(std::launch::async, [&] {
           auto environment = node_environment();
           if (enter_delegated_cgroup())
             environment.push_back(fmt::format("{}=1", delegated_variable));
           else if (!actors::runtime::cgroups().usable())
             fmt::print(stderr,
                        "Warning: CPU and memory limits are not enforced, and usage is not measured. That needs "
                        "root, or cgroup v2 and a systemd login session.\n");
           check(::unshare(CLONE_NEWPID), "create a PID namespace");
           return process::start({.argv = {"/proc/self/exe", "cluster", "supervise", spec.name},
                                  .env = environment,
                                  .files = {{log.number(), 1}, {log.number(), 2}, {ready.writing.number(), ready_fd}},
                                  .new_session = true,
                                  .directory = "/"});
         }).get());
  ready.writing.reset();
  const auto result = read_to_end(ready.reading);
  if (result.empty())
    throw command_error(fmt::format("the cluster stopped during startup; see {}/log", spec.directory()));
  if (!result.starts_with("ok\n")) throw command_error(std::string(text::trim(result)));
}

int supervise(cluster_spec spec) {
  if (::getpid() != 1) throw command_error("this command is internal; use 'troupe cluster start'");
  starter caller(ready_fd);
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGTERM, [](int) { stop_requested = 1; });
  std::signal(SIGHUP, [](int) { nodes_added = true; });
  try {
    const process::fd lock(::open(lock_file(spec).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (struct flock whole{.l_type = F_WRLCK}; ::fcntl(lock.number(), F_SETLK, &whole) != 0)
      throw command_error(fmt::format("the cluster {} is already running", spec.name));
    isolate_mounts();
    const auto uplink = start_network(spec);
    machine_route machine(spec);
    const auto ports = forward_ports(spec), registries = forward_registries(spec, 0);
    std::deque<node> nodes;
    for (std::int64_t number = 1; number <= spec.nodes; ++number)
      nodes.emplace_back(spec, number);
    node_faults faults(spec, nodes);
    start_nodes(nodes);
    caller.ready("");
    int grace_steps = 10; // The cleanup process of a killed run normally deletes its cluster first.
    // The signal interrupts the wait. A cluster without its uplink is unreachable, so it stops too.
    for (pollfd ended{uplink.handle.number(), POLLIN, 0};
         stop_requested == 0 && ::poll(&ended, 1, faults.idle() ? restart_delay_ms : fault_step_ms) <= 0;) {
      if (is_abandoned(spec) && --grace_steps == 0) break;
      faults.step();
      machine.refresh();
      // A join could wait for a node that a fault has stopped, and so keep the fault from ending.
      if (faults.idle() && nodes_added.exchange(false)) start_added_nodes(spec, nodes);
      for (std::int64_t number = 0; auto& each : nodes)
        if (!faults.holds(++number)) each.restart_if_exited();
    }
    fmt::print(stderr, "Stopping, because {}\n",
               stop_requested != 0 ? "of SIGTERM"
               : grace_steps == 0  ? "its chaos run has exited"
                                   : "slirp4netns has exited");
    std::vector<std::future<void>> stopping;
    for (auto& each : nodes)
      stopping.push_back(std::async(std::launch::async, [&each] { each.shut_down(); }));
    return 0;
  } catch (const std::exception& error) {
    fmt::print(stderr, "Stopping, because of an error: {}\n", error.what());
    caller.failed(error.what());
    return 1;
  }
}

std::vector<std::string> in_node_network(const cluster_spec& spec, std::int64_t node,
                                         const std::vector<std::string>& command) {
  const auto supervisor = find_supervisor(spec);
  if (!supervisor) throw command_error(fmt::format("the cluster is stopped; run 'troupe cluster start {}'", spec.name));
  if (node < 1 || node > spec.nodes) throw command_error(fmt::format("the cluster has the nodes 1 to {}", spec.nodes));
  const auto network = chaos::live::namespace_of(spec.name, static_cast<std::uint64_t>(node));
  std::vector<std::string> out{"nsenter", fmt::format("--net=/proc/{}/root/run/netns/{}", supervisor->pid(), network)};
  if (::geteuid() != 0)
    out.insert(out.end(), {fmt::format("--user=/proc/{}/ns/user", supervisor->pid()), "--preserve-credentials"});
  out.emplace_back("--");
  out.insert(out.end(), command.begin(), command.end());
  return out;
}

std::optional<net::owned::process> find_supervisor(const cluster_spec& spec) {
  // The kernel translates the holder's PID into the caller's namespace.
  const auto holder = [&] {
    const process::fd lock(::open(lock_file(spec).c_str(), O_RDONLY | O_CLOEXEC));
    struct flock whole{.l_type = F_WRLCK};
    if (!lock || ::fcntl(lock.number(), F_GETLK, &whole) != 0 || whole.l_type == F_UNLCK) return 0;
    if (whole.l_pid <= 0) throw command_error(fmt::format("the cluster {} runs in another PID namespace", spec.name));
    return whole.l_pid;
  };
  const auto pid = holder();
  return net::owned::process::verified(pid, [&] { return holder() == pid; });
}

} // namespace troupe::tools::local_cluster
