#include "policies/runtime/spec.hpp"
#include "policies/runtime/interface/seccomp.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <optional>
#include <set>

namespace troupe::policies::oci {

namespace {

struct account {
  std::string_view name;
  std::uint32_t uid = 0, gid = 0;
};

/// passwd(5): name:password:uid:gid:…
std::optional<account> find_account(std::string_view passwd, std::string_view name, std::optional<std::uint32_t> uid) {
  for (auto line : text::split(passwd, '\n')) {
    auto parts = text::split(line, ':');
    if (parts.size() < 4) continue;
    auto u = text::parse_integer<std::uint32_t>(parts[2]), g = text::parse_integer<std::uint32_t>(parts[3]);
    if (!u || !g) continue;
    if (parts[0] == name || (uid && *u == *uid)) return account{parts[0], *u, *g};
  }
  return std::nullopt;
}

/// group(5): name:password:gid:member,member
std::optional<std::uint32_t> find_group(std::string_view groups, std::string_view name) {
  for (auto line : text::split(groups, '\n')) {
    auto parts = text::split(line, ':');
    if (parts.size() >= 3 && parts[0] == name)
      if (auto g = text::parse_integer<std::uint32_t>(parts[2])) return g;
  }
  return std::nullopt;
}

std::vector<std::uint32_t> groups_of(std::string_view groups, std::string_view user) {
  std::vector<std::uint32_t> out;
  if (user.empty()) return out;
  for (auto line : text::split(groups, '\n')) {
    auto parts = text::split(line, ':');
    if (parts.size() < 4) continue;
    auto members = text::split(parts[3], ',');
    auto g = text::parse_integer<std::uint32_t>(parts[2]);
    if (g && std::find(members.begin(), members.end(), user) != members.end()) out.push_back(*g);
  }
  return out;
}

} // namespace

error_or<identity> resolve_identity(std::string_view image_user, const security& secure, std::string_view passwd,
                                    std::string_view group) {
  identity out;
  std::string_view user_text = image_user, group_text;
  if (auto colon = image_user.find(':'); colon != std::string_view::npos) {
    user_text = image_user.substr(0, colon);
    group_text = image_user.substr(colon + 1);
  }
  std::optional<account> found;
  if (secure.run_as_user >= 0) {
    out.uid = static_cast<std::uint32_t>(secure.run_as_user);
    found = find_account(passwd, {}, out.uid);
    group_text = {};
  } else if (auto uid = user_text.empty() ? 0 : text::parse_integer<std::uint32_t>(user_text)) {
    out.uid = *uid;
    found = find_account(passwd, {}, out.uid);
  } else {
    found = find_account(passwd, user_text, std::nullopt);
    if (!found)
      return failure("unable to find user " + std::string(user_text) + ": no matching entries in passwd file");
    out.uid = found->uid;
  }
  if (secure.run_as_group >= 0) {
    out.gid = static_cast<std::uint32_t>(secure.run_as_group);
  } else if (!group_text.empty()) {
    auto gid = text::parse_integer<std::uint32_t>(group_text);
    if (!gid) gid = find_group(group, group_text);
    if (!gid)
      return failure("unable to find group " + std::string(group_text) + ": no matching entries in group file");
    out.gid = *gid;
  } else if (found) {
    out.gid = found->gid;
  }
  if (found && !secure.only_these_groups) out.groups = groups_of(group, found->name);
  for (auto g : secure.supplemental_groups) out.groups.push_back(static_cast<std::uint32_t>(g));
  // A setgid program replaces the primary group. Without this entry it would escape rules that deny that group access.
  out.groups.push_back(out.gid);
  std::sort(out.groups.begin(), out.groups.end());
  out.groups.erase(std::unique(out.groups.begin(), out.groups.end()), out.groups.end());
  // runc looks a GID up as a name first, by which an image could choose other groups.
  if (secure.only_these_groups)
    for (const auto line : text::split(group, '\n')) {
      const auto parts = text::split(text::trim(line), ':');
      const auto named = text::parse_integer<std::uint32_t>(parts.empty() ? "" : parts[0]);
      if (named && std::ranges::binary_search(out.groups, *named) && (parts.size() < 3 || parts[2] != parts[0]))
        return failure("the group named " + std::string(parts[0]) + " in /etc/group has another GID");
    }
  return out;
}

namespace json = api::json;

namespace {

constexpr std::string_view default_path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

json::array strings(const std::vector<std::string>& list) { return json::array(list.begin(), list.end()); }

/// Later assignments win but keep the place of the first, as a shell would show them.
json::array environment(const spec_input& in) {
  std::vector<std::pair<std::string, std::string>> list;
  auto set = [&](std::string name, std::string value) {
    auto found = std::find_if(list.begin(), list.end(), [&](auto& e) { return e.first == name; });
    if (found == list.end())
      list.emplace_back(std::move(name), std::move(value));
    else
      found->second = std::move(value);
  };
  set("PATH", std::string(default_path));
  if (in.container.tty) set("TERM", "xterm");
  if (!in.pod.hostname.empty()) set("HOSTNAME", in.pod.hostname);
  const std::map<std::string, std::string> defaults(list.begin(), list.end());
  for (auto& line : in.image.env) {
    auto eq = line.find('=');
    if (eq != std::string::npos)
      set(line.substr(0, eq), line.substr(eq + 1));
    else if (defaults.contains(line)) // A name without a value unsets a default.
      std::erase_if(list, [&](auto& e) { return e.first == line; });
  }
  for (auto& [name, value] : in.container.env) set(name, value);
  json::array out;
  for (auto& [name, value] : list) out.emplace_back(name + "=" + value);
  return out;
}

std::vector<std::string> capabilities(const spec_input& in) {
  auto& secure = in.container.secure;
  if (secure.privileged) return in.machine.capabilities;
  return effective_capabilities(secure.add_capabilities, secure.drop_capabilities, in.machine.capabilities);
}

json::object capability_sets(const spec_input& in) {
  auto list = strings(capabilities(in));
  return {{"bounding", list}, {"effective", list}, {"permitted", list}};
}

json::object process(const spec_input& in, const std::vector<std::string>& args) {
  auto& c = in.container;
  json::object user{{"uid", in.who.uid}, {"gid", in.who.gid}};
  if (!in.who.groups.empty()) user["additionalGids"] = json::array(in.who.groups.begin(), in.who.groups.end());
  auto cwd = !c.working_dir.empty() ? c.working_dir : !in.image.working_dir.empty() ? in.image.working_dir : "/";
  json::object out{
          {"terminal", c.tty},
          {"user", std::move(user)},
          {"args", strings(args)},
          {"env", environment(in)},
          {"cwd", cwd},
          {"capabilities", capability_sets(in)},
          {"noNewPrivileges", !c.secure.allow_privilege_escalation && !c.secure.privileged},
          {"oomScoreAdj", std::clamp<std::int64_t>(c.limits.oom_score_adj, in.machine.oom_score_min, 1000)}};
  if (!in.app_armor.empty()) out["apparmorProfile"] = in.app_armor;
  return out;
}

/// Privileged containers, such as monitoring agents, see the cgroups of the host (KEP-2254). So do all with cgroup v1.
bool has_cgroup_namespace(const spec_input& in) {
  return in.machine.unified_cgroup_options && !in.container.secure.privileged;
}

json::array namespaces(const spec_input& in) {
  json::array out;
  auto add = [&](std::string_view type, const std::string& path) {
    json::object ns{{"type", type}};
    if (!path.empty()) ns["path"] = path;
    out.push_back(std::move(ns));
  };
  add("mount", "");
  if (has_cgroup_namespace(in)) add("cgroup", "");
  if (!in.namespaces.pid.empty() || !in.pod.host_pid) add("pid", in.namespaces.pid);
  if (!in.namespaces.net.empty()) add("network", in.namespaces.net);
  if (!in.namespaces.ipc.empty()) add("ipc", in.namespaces.ipc);
  if (!in.namespaces.uts.empty()) add("uts", in.namespaces.uts);
  if (!in.namespaces.user.empty()) add("user", in.namespaces.user);
  return out;
}

/// The devices that every container may use. The defaults of the runtimes differ, and change between their versions.
void allow_standard_devices(json::array& rules) {
  constexpr int memory = 1, terminal = 5, misc = 10, pseudo_terminal = 136;
  // These are null, zero, full, random and urandom, then tty and ptmx, and net/tun. A tunnel also needs CAP_NET_ADMIN.
  constexpr std::array<std::pair<int, int>, 8> standard{
      {{memory, 3}, {memory, 5}, {memory, 7}, {memory, 8}, {memory, 9}, {terminal, 0}, {terminal, 2}, {misc, 200}}};
  for (const auto* type : {"b", "c"})
    rules.push_back(json::object{{"allow", true}, {"type", type}, {"access", "m"}});
  for (const auto& [major, minor] : standard)
    rules.push_back(
        json::object{{"allow", true}, {"type", "c"}, {"major", major}, {"minor", minor}, {"access", "rwm"}});
  rules.push_back(json::object{{"allow", true}, {"type", "c"}, {"major", pseudo_terminal}, {"access", "rwm"}});
}

json::object resource_limits(const spec_input& in) {
  auto& r = in.container.limits;
  bool privileged = in.container.secure.privileged;
  json::object out;
  json::array devices{json::object{{"allow", privileged}, {"access", "rwm"}}};
  if (!privileged) {
    allow_standard_devices(devices);
    for (auto& d : in.devices)
      devices.push_back(json::object{{"allow", true}, {"type", std::string(1, d.type)}, {"major", d.major},
                                     {"minor", d.minor}, {"access", d.permissions}});
  }
  out["devices"] = std::move(devices);
  if (r.memory_limit_bytes > 0) out["memory"] = json::object{{"limit", r.memory_limit_bytes}};
  json::object cpu;
  if (r.cpu_shares > 0) cpu["shares"] = r.cpu_shares;
  if (r.cpu_quota_us > 0) {
    cpu["quota"] = r.cpu_quota_us;
    cpu["period"] = r.cpu_period_us > 0 ? r.cpu_period_us : 100'000;
  }
  if (!cpu.empty()) out["cpu"] = std::move(cpu);
  if (r.pids_limit > 0) out["pids"] = json::object{{"limit", r.pids_limit}};
  if (in.machine.huge_pages && !r.huge_pages.empty()) {
    json::array limits;
    for (auto& [size, bytes] : r.huge_pages) limits.push_back(json::object{{"pageSize", size}, {"limit", bytes}});
    out["hugepageLimits"] = std::move(limits);
  }
  if (!in.machine.oom_groups) return out; // What follows has control groups of version 2.
  // As the kubelet has it: what is left of a container of which the kernel killed a part is seldom of use.
  json::object unified{{"memory.oom.group", "1"}};
  if (r.swap_limit_bytes >= 0) unified["memory.swap.max"] = std::to_string(r.swap_limit_bytes);
  out["unified"] = std::move(unified);
  return out;
}

json::array device_nodes(const std::vector<device_node>& list) {
  json::array out;
  for (auto& d : list)
    out.push_back(json::object{{"path", d.path}, {"type", std::string(1, d.type)}, {"major", d.major},
                               {"minor", d.minor}, {"fileMode", d.mode}, {"uid", d.uid}, {"gid", d.gid}});
  return out;
}

json::object linux_part(const spec_input& in) {
  json::object out{{"namespaces", namespaces(in)}, {"rootfsPropagation", root_propagation(in.container.mounts)}};
  // Without both, runc accepts that it cannot create a cgroup.
  if (!in.cgroup_path.empty()) {
    out["cgroupsPath"] = in.cgroup_path;
    out["resources"] = resource_limits(in);
  }
  if (!in.devices.empty()) out["devices"] = device_nodes(in.devices);
  if (!in.namespaces.user.empty()) {
    const json::array map{json::object{{"containerID", 0}, {"hostID", in.pod.first_user}, {"size", users_of_pod}}};
    out["uidMappings"] = map;
    out["gidMappings"] = map;
  }
  auto& secure = in.container.secure;
  if (in.seccomp && !secure.privileged)
    out["seccomp"] = *in.seccomp;
  else if (secure.seccomp == "RuntimeDefault" && !secure.privileged)
    out["seccomp"] = default_seccomp(capabilities(in));
  if (!in.container.secure.privileged && !in.container.secure.unmasked_proc) {
    auto masked = masked_paths();
    masked.insert(masked.end(), in.machine.masked_paths.begin(), in.machine.masked_paths.end());
    out["maskedPaths"] = strings(masked);
    out["readonlyPaths"] = strings(read_only_paths());
  }
  return out;
}

} // namespace

const std::vector<std::string>& masked_paths() {
  static const std::vector<std::string> all{
      "/proc/acpi",        "/proc/asound",        "/proc/interrupts", "/proc/kcore",
      "/proc/keys",        "/proc/latency_stats", "/proc/timer_list", "/proc/timer_stats",
      "/proc/sched_debug", "/proc/scsi",          "/sys/firmware",    "/sys/devices/virtual/powercap"};
  return all;
}

const std::vector<std::string>& read_only_paths() {
  static const std::vector<std::string> all{"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"};
  return all;
}

error_or<std::vector<std::string>> arguments(const container_config& container, const image_config& image) {
  auto out = !container.command.empty() ? container.command : image.entrypoint;
  // ENTRYPOINT [""] clears the entry point of a base image.
  if (container.command.empty() && out.size() == 1 && out.front().empty()) out.clear();
  auto& rest = !container.args.empty() || !container.command.empty() ? container.args : image.cmd;
  out.insert(out.end(), rest.begin(), rest.end());
  if (out.empty()) return failure("no command specified");
  return out;
}

error_or<json::object> container_spec(const spec_input& in) {
  auto args = arguments(in.container, in.image);
  if (!args) return tl::unexpected(args.error());
  for (auto& m : in.container.mounts)
    if (!m.container_path.starts_with('/'))
      return failure("mount path \"" + m.container_path + "\" must be absolute");
  // A cgroup v2 mount in the host's cgroup namespace sets the options for the whole host, so it must repeat them.
  const bool shares_mount = in.machine.unified_cgroup_options && !has_cgroup_namespace(in);
  const auto cgroup_options = shares_mount ? *in.machine.unified_cgroup_options : std::vector<std::string>();
  // The hostname belongs to the pinned uts namespace: naming it here would rename the pod, or fail on the node's.
  return json::object{{"ociVersion", "1.0.2-dev"},
                      {"process", process(in, *args)},
                      {"root", json::object{{"path", "rootfs"}, {"readonly", in.container.secure.read_only_root}}},
                      {"mounts", spec_mounts(in.container, in.files, cgroup_options)},
                      {"linux", linux_part(in)}};
}

json::object exec_process(const json::object& spec, const std::vector<std::string>& command, bool tty) {
  json::object out;
  if (auto* p = api::object_at(spec, {"process"})) out = *p;
  out["terminal"] = tty;
  out["args"] = strings(command);
  if (tty) {
    auto& env = out["env"];
    if (!env.is_array()) env = json::array{};
    auto& list = env.get_array();
    bool has = std::any_of(list.begin(), list.end(), [](auto& v) { return v.as_string().starts_with("TERM="); });
    if (!has) list.emplace_back("TERM=xterm");
  }
  return out;
}

int signal_number(std::string_view text) noexcept {
  static constexpr std::array<std::string_view, 32> names = {
    "",     "HUP",  "INT",  "QUIT", "ILL",    "TRAP", "ABRT", "BUS",  "FPE",  "KILL",   "USR1",
    "SEGV", "USR2", "PIPE", "ALRM", "TERM",   "STKFLT", "CHLD", "CONT", "STOP", "TSTP",   "TTIN",
    "TTOU", "URG",  "XCPU", "XFSZ", "VTALRM", "PROF", "WINCH", "IO",  "PWR",  "SYS"};
  int number = text::parse_integer<int>(text).value_or(0);
  if (number > 0 && number <= 64) return number;
  if (text.starts_with("SIG")) text.remove_prefix(3);
  if (text == "RTMIN" || text == "RTMAX") return text == "RTMIN" ? 34 : 64;
  if (text.starts_with("RTMIN+") || text.starts_with("RTMAX-")) {
    const int offset = text::parse_integer<int>(text.substr(6)).value_or(-1);
    if (offset >= 0 && offset <= 30) return text[5] == '+' ? 34 + offset : 64 - offset;
  }
  if (text == "CLD") text = "CHLD";
  if (text == "IOT") text = "ABRT";
  if (text == "POLL") text = "IO";
  for (std::size_t i = 1; i < names.size(); ++i)
    if (names[i] == text) return static_cast<int>(i);
  return 15;
}

std::string resolv_conf(const dns_config& dns) {
  std::string out;
  auto line = [&](std::string_view keyword, const std::vector<std::string>& words) {
    if (words.empty()) return;
    out += keyword;
    for (auto& w : words) out += " " + w;
    out += "\n";
  };
  line("search", dns.searches);
  for (auto& s : dns.servers) out += "nameserver " + s + "\n";
  line("options", dns.options);
  return out;
}

const std::vector<std::string>& capability_names() {
  static const std::vector<std::string> names = {
    "CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_DAC_READ_SEARCH", "CAP_FOWNER", "CAP_FSETID", "CAP_KILL", "CAP_SETGID",
    "CAP_SETUID", "CAP_SETPCAP", "CAP_LINUX_IMMUTABLE", "CAP_NET_BIND_SERVICE", "CAP_NET_BROADCAST", "CAP_NET_ADMIN",
    "CAP_NET_RAW", "CAP_IPC_LOCK", "CAP_IPC_OWNER", "CAP_SYS_MODULE", "CAP_SYS_RAWIO", "CAP_SYS_CHROOT",
    "CAP_SYS_PTRACE", "CAP_SYS_PACCT", "CAP_SYS_ADMIN", "CAP_SYS_BOOT", "CAP_SYS_NICE", "CAP_SYS_RESOURCE",
    "CAP_SYS_TIME", "CAP_SYS_TTY_CONFIG", "CAP_MKNOD", "CAP_LEASE", "CAP_AUDIT_WRITE", "CAP_AUDIT_CONTROL",
    "CAP_SETFCAP", "CAP_MAC_OVERRIDE", "CAP_MAC_ADMIN", "CAP_SYSLOG", "CAP_WAKE_ALARM", "CAP_BLOCK_SUSPEND",
    "CAP_AUDIT_READ", "CAP_PERFMON", "CAP_BPF", "CAP_CHECKPOINT_RESTORE"};
  return names;
}

const std::vector<std::string>& default_capabilities() {
  static const std::vector<std::string> names = {
    "CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FSETID", "CAP_FOWNER", "CAP_MKNOD", "CAP_NET_RAW", "CAP_SETGID", "CAP_SETUID",
    "CAP_SETFCAP", "CAP_SETPCAP", "CAP_NET_BIND_SERVICE", "CAP_SYS_CHROOT", "CAP_KILL", "CAP_AUDIT_WRITE"};
  return names;
}

std::vector<std::string> capabilities_of_mask(std::uint64_t mask) {
  std::vector<std::string> out;
  auto& names = capability_names();
  for (std::size_t i = 0; i < names.size(); ++i)
    if (mask >> i & 1) out.push_back(names[i]);
  return out;
}

namespace {
std::string full_name(std::string_view text) {
  auto out = text::upper(text);
  if (out != "ALL" && !out.starts_with("CAP_")) out.insert(0, "CAP_");
  return out;
}
std::set<std::string> full_names(const std::vector<std::string>& texts) {
  std::set<std::string> out;
  for (auto& t : texts) out.insert(full_name(t));
  return out;
}
} // namespace

std::vector<std::string> effective_capabilities(const std::vector<std::string>& add,
                                                const std::vector<std::string>& drop,
                                                const std::vector<std::string>& available) {
  auto added = full_names(add), dropped = full_names(drop);
  std::set<std::string> have;
  if (!dropped.contains("ALL")) {
    auto& first = added.contains("ALL") ? capability_names() : default_capabilities();
    have.insert(first.begin(), first.end());
  }
  for (auto& name : added) have.insert(name);
  for (auto& name : dropped) have.erase(name);
  std::vector<std::string> out;
  for (auto& name : capability_names())
    if (have.contains(name) && std::find(available.begin(), available.end(), name) != available.end())
      out.push_back(name);
  return out;
}

} // namespace troupe::policies::oci
