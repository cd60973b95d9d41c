#pragma once
#include "actors/framework/base/atoms.hpp"
#include "net/nftables/ruleset.hpp"
#include "policies/text/ip.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/timespan.hpp>
#include <caf/typed_actor.hpp>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::proxy {

/// What the kernel is to be told; stays in the process.
struct kernel_job {
  std::shared_ptr<const net::nftables::change> what;
  bool replace = false; ///< the table is made anew with `what.added`, whatever it held
};

/// The one that programs the kernel. It blocks, so it has a thread of its own.
using kernel_actor = caf::typed_actor<
  /// Carries out a job; answers how many UDP flows were cut off. If it fails nobody knows what the table holds, and the
  /// next job must replace it.
  caf::replies_to<write_atom, kernel_job>::with<std::uint64_t>,
  /// Whether the table still has its rules: others may flush all that the packet filter holds. The masquerading of
  /// pods is written again at once.
  caf::replies_to<status_atom>::with<bool>>;

struct proxy_config {
  std::string instance;     ///< part of the table's name
  std::string node_name;    ///< endpoints of this node serve policies Local
  std::string service_cidr; ///< The CIDRs and `node_ip` are dual-stack lists.
  std::string cluster_cidr;
  std::string pod_cidr;     ///< of this node's pods, whose masquerading is kept; empty: nobody's is
  std::string dns_address;  ///< goes to this process's DNS server, if it has one and no other server replaces it
  std::string node_ip{};
  std::vector<std::uint16_t> own_ports{}; ///< TCP ports of this process, which no Service may capture
  bool answers_health_checks = false;     ///< it listens at the `healthCheckNodePort`s of services
  bool has_node = true; ///< false: `node_name` has no Node, and the pods of the Node at `node_ip` are the local ones
  std::string health_address{}; ///< For kube-proxy's health port. If empty, it and the metrics port stay closed.
  /// The first table waits up to `check` for the port of this process's DNS server. A table without that port would
  /// interrupt the queries that the previous table sends there.
  bool awaits_dns = false;
  bool hollow = false;      ///< plans, but leaves the kernel alone
  caf::timespan settle = std::chrono::milliseconds(5); ///< changes that come within it are one transaction
  caf::timespan check = std::chrono::seconds(5);        ///< how often it looks whether the tables are still there
  caf::timespan kernel_timeout = std::chrono::seconds(60);
  caf::timespan retry_min = std::chrono::milliseconds(200), retry_max = std::chrono::seconds(30);
  std::uint16_t api_port = 0; ///< Of the API server in this process, or 0
  /// Returns whether pods can reach the host at an address. If it is null, they always can.
  bool (*is_host_address)(const text::ip_address&) = nullptr;
  /// Returns all addresses of the host, because its Node lists only some. May be null.
  std::set<text::ip_address> (*host_addresses)() = nullptr;
  std::set<std::uint16_t> ingress_ports{}; ///< A health check port would keep the first Ingress from getting these.
};

} // namespace troupe::actors::proxy

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::proxy::kernel_job)
