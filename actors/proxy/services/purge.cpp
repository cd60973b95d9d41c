#include "actors/proxy/services/purge.hpp"
#include "net/dns/loopback_address.hpp"
#include "net/nftables/purge.hpp"
#include "policies/text/address.hpp"
#include <arpa/inet.h>
#include <fmt/format.h>
#include <fstream>

namespace troupe::actors::proxy {

namespace {

/// A second node of the same cluster on this host has the same DNS address. Its server is bound to a port other than
/// 53, unlike a dnsmasq of the host that binds every address it finds.
bool has_cluster_dns_server(policies::services::ipv4 address) {
  const auto prefix = fmt::format("{:08X}:", htonl(address));
  std::ifstream sockets("/proc/thread-self/net/tcp");
  for (std::string slot, local, remote, state, rest; sockets >> slot >> local >> remote >> state;
       std::getline(sockets, rest)) {
    constexpr std::string_view listening = "0A", port_53 = ":0035";
    if (state == listening && local.starts_with(prefix) && !local.ends_with(port_53)) return true;
  }
  return false;
}

} // namespace

std::vector<std::string> purge(const std::string& instance, const std::string& dns_address) {
  std::vector<std::string> left;
  if (auto done = net::nftables::purge(instance); !done) left.push_back("nftables table: " + done.error());
  if (auto address = policies::services::parse_ipv4(dns_address); address && !has_cluster_dns_server(*address))
    if (auto done = net::dns::remove_loopback_address(*address); !done)
      left.push_back("loopback address: " + done.error());
  return left;
}

} // namespace troupe::actors::proxy
