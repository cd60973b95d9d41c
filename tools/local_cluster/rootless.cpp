#include "tools/local_cluster/rootless.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/process/process.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/local_cluster/node.hpp"
#include "tools/options/text_file.hpp"
#include <algorithm>
#include <cstring>
#include <fmt/format.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::tools::local_cluster {

namespace {

namespace process = net::process;
using command_line = std::vector<std::string>;

constexpr const char* scope_prefix = "troupe-cluster-";

command_line concatenated(command_line first, const command_line& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

std::string user_namespace_advice(const std::string& error) {
  const auto sysctl = [](const std::string& name) {
    return std::string(text::trim(read_or_empty("/proc/sys/" + text::replace_all(name, ".", "/"))));
  };
  for (const auto* name : {"kernel.unprivileged_userns_clone", "user.max_user_namespaces"})
    if (sysctl(name) == "0") return fmt::format("The sysctl {} is 0, which disables user namespaces.", name);
  const bool has_profile = read_or_empty("/proc/self/attr/current").starts_with("troupe-cluster ");
  if (sysctl("kernel.apparmor_restrict_unprivileged_userns") == "1" && !has_profile &&
      error.find("/etc/sub") == std::string::npos)
    return fmt::format("AppArmor restricts user namespaces (kernel.apparmor_restrict_unprivileged_userns is 1). "
                       "To allow them for this binary, run:\n"
                       "  {} cluster apparmor-profile | sudo tee /etc/apparmor.d/troupe-cluster\n"
                       "  sudo apparmor_parser --replace /etc/apparmor.d/troupe-cluster",
                       text::shell_word(program_path()));
  return "Your user needs 65536 IDs in /etc/subuid and /etc/subgid, and the system must allow unprivileged user "
         "namespaces.";
}

command_line checked_unshare() {
  if (process::find_program("newuidmap").empty())
    throw command_error("a cluster without root needs newuidmap; on Debian, run: apt install uidmap");
  command_line unshare{"unshare", "--map-root-user", "--map-auto", "--"};
  const auto command = process::command_line::trusted(unshare).add({"unshare", "--net", "true"});
  if (const auto trial = process::run({.argv = command}); !trial.ok())
    throw command_error(
        fmt::format("cannot create a user namespace: {}\n{}\nAlternatively, run this command with sudo.",
                    error_of(trial), user_namespace_advice(trial.err)));
  return unshare;
}

/// Returns an empty command line unless the user's systemd delegates the controllers that pods need.
command_line delegating_scope() {
  const command_line scope{"systemd-run", "--user", "--scope", "--quiet", "--collect", "--property=Delegate=yes"};
  const auto trial =
      process::run({.argv = process::command_line::trusted(scope).add(
                        {"sh", "-c", "cat /sys/fs/cgroup$(cut -d: -f3- /proc/self/cgroup)/cgroup.controllers"}),
                    .env = process::inherited({"PATH", "XDG_RUNTIME_DIR", "DBUS_SESSION_BUS_ADDRESS"})});
  const auto controllers = text::split(text::trim(trial.out), ' ');
  for (const auto* needed : {"cpu", "memory", "pids"})
    if (std::ranges::find(controllers, needed) == controllers.end()) return {};
  return concatenated(scope, {fmt::format("--unit={}{}", scope_prefix, ::getpid()), "--"});
}

} // namespace

command_line in_new_user_namespace(const command_line& arguments) {
  static const auto unshare = checked_unshare();
  return concatenated(concatenated(unshare, {program_path()}), arguments);
}

std::string app_armor_profile(const std::string& binary) {
  if (!binary.starts_with('/') || binary.find_first_of("\"\\*?[]{}^\n") != std::string::npos)
    throw command_error(fmt::format("{}: the path must be absolute, without quotes, brackets or wildcards", binary));
  return fmt::format(R"(# Allows the user namespaces that 'troupe cluster' needs without root. It restricts nothing.
abi <abi/4.0>,

profile troupe-cluster "{}" flags=(unconfined) {{
  userns,

  include if exists <local/troupe-cluster>
}}
)",
                     binary);
}

void restart_in_user_namespace(bool starts_cluster) {
  if (starts_cluster && ::access("/dev/net/tun", R_OK | W_OK) != 0)
    throw command_error(
        fmt::format("a cluster without root needs access to /dev/net/tun: {}; as root, run 'modprobe tun' and "
                    "'chmod 666 /dev/net/tun', which is the usual mode",
                    std::strerror(errno)));
  const auto own = read_or_empty("/proc/self/cmdline"); // Each argument ends with a NUL byte.
  const auto arguments = text::split(std::string_view(own).substr(0, own.size() - 1), '\0');
  const auto command = in_new_user_namespace({arguments.begin() + 1, arguments.end()});
  ::setenv("TROUPE_CLUSTERS_DIR", clusters_directory().c_str(), 1); // The default for root is another one.
  replace_process(concatenated(starts_cluster ? delegating_scope() : command_line(), command));
}

bool enter_delegated_cgroup() {
  const auto own = read_or_empty("/proc/self/cgroup");
  if (!own.starts_with("0::") || !text::trim(own).ends_with(fmt::format("/{}{}.scope", scope_prefix, ::getpid())))
    return false;
  // A cgroup that passes controllers to its children must not have processes.
  const auto leaf = fmt::format("/sys/fs/cgroup{}/init", text::trim(own).substr(3));
  if (::unshare(CLONE_NEWCGROUP) != 0 || ::mkdir(leaf.c_str(), 0755) != 0)
    throw command_error(fmt::format("cannot create the cgroup {}: {}", leaf, std::strerror(errno)));
  unwrap(actors::runtime::files::put(leaf + "/cgroup.procs", "0"));
  return true;
}

void replace_process(const command_line& command) {
  auto words = command;
  std::vector<char*> argv;
  for (auto& word : words)
    argv.push_back(word.data());
  argv.push_back(nullptr);
  ::execvp(argv[0], argv.data());
  throw command_error(fmt::format("cannot run {}: {}", command[0], std::strerror(errno)));
}

} // namespace troupe::tools::local_cluster
