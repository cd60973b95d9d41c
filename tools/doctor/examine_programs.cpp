#include "actors/runtime/interface/files.hpp"
#include "net/cni/plugin.hpp"
#include "net/process/process.hpp"
#include "net/process/programs.hpp"
#include "net/tls/system_authorities.hpp"
#include "policies/diagnostics/doctor/program_checks.hpp"
#include "policies/text/strings.hpp"
#include "tools/doctor/checks.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools::doctor {

namespace {

/// A service has its own environment, such as that of /etc/default/troupe.
std::string authorities_of_node(std::optional<int> pid) {
  constexpr std::string_view variable = "SSL_CERT_FILE=";
  const auto environment = pid ? actors::runtime::files::read(fmt::format("/proc/{}/environ", *pid)).value_or("") : "";
  for (const auto entry : text::split(environment, '\0'))
    if (entry.starts_with(variable) && entry != variable) return std::string(entry.substr(variable.size()));
  return net::tls::system_authorities_file();
}

/// Returns the binary of the node if it is not that of this process, or else an empty string.
std::string other_binary_of_node(int pid) {
  const auto link = fmt::format("/proc/{}/exe", pid);
  std::error_code unreadable;
  if (std::filesystem::equivalent(link, "/proc/self/exe", unreadable)) return {};
  return std::filesystem::read_symlink(link, unreadable).string();
}

} // namespace

rules::findings examine_programs(std::optional<int> node_pid) {
  std::vector<rules::program_facts> programs;
  const auto add = [&](const char* name, const std::string& path) {
    programs.push_back({name, path, net::process::is_bundled(path)});
  };
  for (const auto* name : {"runc", "crun", "conmon", "nft", "iptables", "modprobe", "mount", "haproxy", "restic", "wg"})
    add(name, net::process::find_program(name));
  const auto plugins = net::process::program_sources::of_this_process().cni_plugins(net::cni::usual_places);
  add("portmap", net::cni::find_plugin(plugins, "portmap"));
  auto out = rules::check_programs(net::process::bundle_root(), programs);
  if (const auto other = node_pid ? other_binary_of_node(*node_pid) : ""; !other.empty())
    out = {{"programs", rules::verdict::passed,
            fmt::format("The node runs {}; run that binary's doctor to list its programs", other)}};
  const auto authorities = authorities_of_node(node_pid);
  out.push_back(rules::check_authorities(authorities, ::access(authorities.c_str(), R_OK) == 0));
  return out;
}

} // namespace troupe::tools::doctor
