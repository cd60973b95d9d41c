#include "actors/runtime/embedded/leases.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include <arpa/inet.h>
#include <map>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

namespace {

bool is_lease_name(const std::string& name) {
  in_addr address{};
  return ::inet_pton(AF_INET, name.c_str(), &address) == 1;
}

} // namespace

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
  for (auto& name : files::names(directory))
    if (is_lease_name(name) && !valid.contains(files::read(directory + "/" + name).value_or("")))
      (void)net::owned::directory(directory).remove(name);
  for (auto& [address, content] : in_use) {
    const auto path = directory + "/" + address;
    if (files::exists(path)) continue;
    auto done = files::make_directories(directory, 0700);
    if (done) done = files::write(path, content);
    if (!done) spdlog::warn("runtime: lease_not_restored address={} why=\"{}\"", address, done.error());
  }
}

} // namespace troupe::actors::runtime
