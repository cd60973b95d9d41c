#include "actors/runtime/embedded/conmon.hpp"
#include "actors/runtime/embedded/container_log_writer.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <set>
#include <spdlog/spdlog.h>

/// What a new node process does with the state of the one before. That process may have died at any step, and any state
/// file may be missing or truncated. Complete sandboxes and containers are adopted. The rest is removed, and the
/// kubelet creates it again.
namespace troupe::actors::runtime {

namespace oci = policies::oci;
namespace owned = net::owned;

namespace {

bool is_json_file(const std::string& path) { return api::parse_stored(files::read(path).value_or("")).is_object(); }

/// Lists the records in a directory, and reports those whose state is damaged. Throws if the directory cannot be read,
/// because recovery would kill all containers as strays.
template <class Record>
std::vector<std::string> record_ids(const std::string& directory, std::vector<health::problem>& incidents) {
  std::vector<std::string> ids;
  if (!files::exists(directory)) return ids;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    ids.push_back(entry.path().filename());
    const std::string file = entry.path() / "state.json";
    if (Record record; files::exists(file) && !read_state(entry.path().string(), record, &incidents))
      incidents.push_back(unreadable_state(file, "the file cannot be read, so its containers were stopped"));
  }
  std::ranges::sort(ids);
  return ids;
}

template <class Record> bool has_record(const std::vector<Record>& all, std::string_view id) {
  return std::ranges::any_of(all, [&](auto& each) { return each.status.id == id; });
}

/// Whether a command line is that of conmon or of an OCI runtime at work on this container.
bool is_helper_of(const std::string& arguments, const layout& where, const std::string& container) {
  const std::string_view path = arguments.c_str(), program = path.substr(path.rfind('/') + 1);
  auto has = [&](const std::string& argument) { return arguments.find('\0' + argument + '\0') != arguments.npos; };
  if (program == "conmon") return has(where.container(container));
  const bool built_in =
      std::ranges::count(oci::runtime_programs, program) > 0 && has(where.state_of(std::string(program)));
  // A custom runtime can be a wrapper that starts another program, so only its state directory identifies it.
  const bool custom = arguments.find('\0' + where.custom_states() + '/') != arguments.npos;
  return (built_in || custom) && has(container);
}

bool is_lease_name(const std::string& name) { return text::parse_strict_ip(name).has_value(); }

/// Makes the lease files of the host-local IPAM plugin match the sandboxes. A lease without a sandbox would never be
/// released, and the address of a ready sandbox without a lease would be given to a second pod.
void reconcile_leases(const std::string& directory, const std::vector<sandbox_record>& sandboxes) {
  std::set<std::string> valid;
  std::map<std::string, std::string> in_use;
  for (auto& s : sandboxes) {
    // The plugin names the file by the address, and writes the sandbox ID and the interface into it.
    const auto content = s.status.id + "\r\neth0";
    if (!s.pod_cidr.empty()) valid.insert(content);
    if (s.pod_cidr.empty() || !s.status.ready) continue;
    for (auto& address : s.status.ips)
      if (is_lease_name(address)) in_use[address] = content;
  }
  const auto path_of = [&](const std::string& name) { return directory + "/" + name; };
  for (auto& name : files::names(directory))
    if (is_lease_name(name) && !valid.contains(files::read(path_of(name)).value_or("")))
      (void)net::owned::directory(directory).remove(name);
  for (auto& [address, content] : in_use) {
    const auto path = path_of(address);
    if (files::exists(path)) continue;
    auto done = files::make_directories(directory, 0700);
    if (done) done = files::write(path, content);
    if (!done) spdlog::warn("runtime: lease_not_restored address={} why=\"{}\"", address, done.error());
  }
}

/// A CNI plugin outlives the process that started it. It must not add a network after the sandbox has been removed.
void wait_for_plugins(const layout& where) {
  std::vector<std::string> marks{"CNI_NETNS=" + where.sandboxes() + "/"};
  for (const auto& id : files::names(where.attachments()))
    marks.push_back("CNI_CONTAINERID=" + id);
  const bool any_name = marks.size() > 1; // An external network has its own plugins.
  auto is_plugin = [&](const std::string& arguments) {
    const std::string_view program = arguments.c_str();
    return any_name || program.ends_with("/bridge") || program.ends_with("/host-local") ||
           program.ends_with("/portmap");
  };
  const auto deadline = std::chrono::steady_clock::now() + kill_timeout;
  for (int pid : owned::find_processes(is_plugin)) {
    auto is_ours = [&] {
      const auto variables = files::read("/proc/" + std::to_string(pid) + "/environ").value_or("");
      return std::ranges::any_of(marks, [&](const auto& mark) { return variables.find(mark) != std::string::npos; });
    };
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (auto plugin = owned::process::verified(pid, is_ours); plugin && !plugin->wait(std::max(left, left.zero())))
      kill_and_wait(*plugin);
  }
}

} // namespace

std::optional<sandbox_record> machine::recover_sandbox(const std::string& id, bool rebooted) {
  sandbox_record s;
  if (!read_state(where_.sandbox(id), s) || s.status.id != id || !own(s.cgroup)) return std::nullopt;
  if (rebooted) {
    s.status.ready = false;
    s.pause_pid = 0;
    (void)save(s);
  }
  s.status.ready = s.status.ready && sandbox_lives(s) && write_sandbox_files(s);
  if (s.status.ready) exits_.adopt(id, s.pause_pid);
  return s;
}

std::optional<container_record> machine::recover_container(const std::string& id, const recovered& found,
                                                           bool rebooted) {
  container_record c;
  auto& status = c.status;
  if (!read_state(where_.container(id), c) || status.id != id || !own(c.cgroup) || !c.cgroup.ends_with("/" + id) ||
      !has_record(found.sandboxes, status.sandbox))
    return std::nullopt;
  // Its start may have been interrupted at any step. Its command has not run, so it is safe to create it again.
  if (status.state == container_state::created) return std::nullopt;
  if (status.state != container_state::running) {
    containers_.release(c); // `collect` saves the exit first and releases afterwards.
    return c;
  }
  if (rebooted) {
    status.pid = 0;
    (void)containers_.save(c);
  }
  if (is_running(status.pid, c.start_ticks)) resume_container(c);
  exits_.adopt(id, status.pid);
  exits_.adopt(id, conmon_pid(where_.container(id)));
  exits_.adopt(id, container_log_writer(where_.container(id)).pid());
  return c;
}

void machine::resume_container(const container_record& c) {
  auto& id = c.status.id;
  const auto program = program_of(where_, id), root = where_.state_of(program), state = root + "/" + id;
  if (!is_json_file(where_.container(id) + "/config.json") || !files::exists(state) ||
      (program == oci::runc_program && !is_json_file(state + "/state.json")) ||
      (program == oci::crun_program && (!is_json_file(state + "/status") || !is_json_file(state + "/config.json")))) {
    // Exec and exec probes need these files. The restart policy of the pod decides what follows.
    spdlog::warn("runtime: container_state_damaged id={}", id);
    if (const auto process = running_process(c.status.pid, c.start_ticks)) kill_and_wait(*process);
    (void)signal(c, SIGKILL); // A shared PID namespace can hold more of its processes.
  } else if (files::exists(state + "/exec.fifo")) {
    // The container was saved as running, but its start was interrupted.
    const bool runs = (program == oci::runc_program || program == oci::crun_program) && has_executed(c.status.pid);
    if (const auto done = runs ? owned::directory(state).remove("exec.fifo") : containers_.execute(c); !done)
      spdlog::warn("runtime: container_not_resumed id={} error=\"{}\"", id, done.error());
  }
}

void machine::discard_container(const std::string& id) {
  spdlog::info("runtime: incomplete_container_removed id={}", id);
  auto helpers = [&] {
    return owned::find_processes([&](const std::string& arguments) { return is_helper_of(arguments, where_, id); });
  };
  owned::kill_all(helpers, kill_timeout);
  container_record c;
  c.status.id = id;
  if (auto done = remove_container(c); !done) spdlog::warn("runtime: {}", done.error());
}

void machine::discard_sandbox(const std::string& id) {
  spdlog::info("runtime: incomplete_sandbox_removed id={}", id);
  sandbox_record s;
  s.status.id = id;
  if (files::exists(where_.network_namespace(id))) {
    if (!config_.external_network && !files::exists(where_.attachment(id))) s.pod_cidr = network_.bridge().cidr();
    // The portmap plugin finds its rules by the sandbox ID, but it looks for them only if it is given a port.
    s.status.config.ports = {{.container_port = 1, .host_port = 1}};
    if (auto done = stop_sandbox(s); !done) spdlog::warn("runtime: {}", done.error());
  }
  if (auto done = remove_sandbox(s); !done) spdlog::warn("runtime: {}", done.error());
}

/// Finds the processes of removed records without their state files.
void machine::remove_stray_cgroups(const recovered& found) {
  std::set<std::string> known;
  for (auto& s : found.sandboxes)
    known.insert({s.cgroup, oci::pause_group(s.cgroup, s.status.id)});
  for (auto& c : found.containers)
    known.insert(c.cgroup);
  auto keep_or_remove = [&](const owned_cgroup& group) {
    if (known.contains(group.path())) return true;
    cgroups_.kill_processes(group, kill_timeout);
    for (auto& path : cgroups_.remove(group))
      spdlog::warn("runtime: cgroup_not_removed path={}", path);
    return false;
  };
  const auto root = owned_cgroup::root_of(config_.instance);
  for (auto& qos_class : {root, root.child("burstable"), root.child("besteffort")})
    for (auto& name : cgroups_.children(qos_class)) {
      const auto pod = qos_class.child(name);
      if (!name.starts_with("pod") || !keep_or_remove(pod)) continue;
      for (auto& container : cgroups_.children(pod))
        keep_or_remove(pod.child(container));
    }
}

/// A pause process starts before it enters its cgroup and before its PID is saved.
void machine::kill_stray_pauses(const recovered& found) const {
  const auto command_line = where_.run + "/pause" + '\0';
  auto strays = [&] {
    auto pids = owned::find_processes([&](const std::string& arguments) { return arguments == command_line; });
    for (auto& s : found.sandboxes)
      std::erase(pids, static_cast<int>(s.pause_pid));
    return pids;
  };
  owned::kill_all(strays, kill_timeout);
}

void machine::remove_stray_files(const recovered& found) {
  std::vector<std::string> by_container{where_.layers(), where_.exits()};
  for (auto program : oci::runtime_programs)
    if (program != "runsc") // Its files are not named by the bare ID.
      by_container.push_back(where_.state_of(std::string(program)));
  for (auto& directory : by_container)
    for (auto& name : files::names(directory))
      // conmon writes an exit file as "<id>.<suffix>" and renames it.
      if (!has_record(found.containers, name.substr(0, name.find('.')))) (void)owned::directory(directory).remove(name);
  for (auto& name : files::names(where_.run))
    if (name.starts_with("boot_id.")) (void)owned::directory(where_.run).remove(name);
  reconcile_leases(where_.ipam() + "/" + network_.bridge().description({}).name, found.sandboxes);
}

backend::recovered machine::recover() {
  const auto boot = files::read("/proc/sys/kernel/random/boot_id", 64).value_or("");
  const auto before = files::read(where_.run + "/boot_id", 64).value_or("");
  // A truncated or unreadable file is no evidence of a reboot.
  const bool rebooted = !boot.empty() && !boot.starts_with(before);
  if (rebooted) {
    const owned::directory run(where_.run);
    for (auto program : oci::runtime_programs)
      (void)run.remove(program);
    (void)owned::directory(where_.custom_states()).remove_self();
    (void)owned::directory(where_.ipam()).remove_self();
  }
  wait_for_plugins(where_);
  recovered out;
  std::vector<std::string> incomplete_sandboxes, incomplete_containers;
  for (auto& id : record_ids<sandbox_record>(where_.sandboxes(), out.incidents)) {
    if (auto s = recover_sandbox(id, rebooted))
      out.sandboxes.push_back(std::move(*s));
    else
      incomplete_sandboxes.push_back(id);
  }
  for (auto& id : record_ids<container_record>(where_.containers(), out.incidents)) {
    if (auto c = recover_container(id, out, rebooted))
      out.containers.push_back(std::move(*c));
    else
      incomplete_containers.push_back(id);
  }
  for (auto& id : incomplete_containers)
    discard_container(id);
  kill_stray_pauses(out);
  remove_stray_cgroups(out);
  for (auto& id : incomplete_sandboxes)
    discard_sandbox(id);
  remove_stray_files(out);
  // Written last, so that a crash during recovery does not hide a reboot.
  if (auto done = files::write(where_.run + "/boot_id", boot); !done) spdlog::error("runtime: {}", done.error());
  return out;
}

} // namespace troupe::actors::runtime
