#include "net/cni/plugin.hpp"
#include "net/process/process.hpp"
#include "net/process/programs.hpp"
#include "net/tls/system_authorities.hpp"
#include "policies/diagnostics/doctor/program_checks.hpp"
#include "tools/doctor/checks.hpp"

namespace troupe::tools::doctor {

rules::findings examine_programs() {
  std::vector<rules::program_facts> programs;
  const auto add = [&](const char* name, const std::string& path) {
    programs.push_back({name, path, net::process::is_bundled(path)});
  };
  for (const auto* name : {"runc", "crun", "conmon", "nft", "iptables", "modprobe", "mount", "haproxy", "restic", "wg"})
    add(name, net::process::find_program(name));
  const auto plugins = net::process::program_sources::of_this_process().cni_plugins(net::cni::usual_places);
  add("portmap", net::cni::find_plugin(plugins, "portmap"));
  auto out = rules::check_programs(net::process::bundle_root(), programs);
  const auto authorities = net::tls::system_authorities_file();
  out.push_back(rules::check_authorities(authorities, ::access(authorities.c_str(), R_OK) == 0));
  return out;
}

} // namespace troupe::tools::doctor
