#pragma once
#include "actors/framework/base/atoms.hpp"
#include "net/firewall/edit_scope.hpp"
#include "policies/proxy/network/layout.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/timespan.hpp>
#include <caf/typed_actor.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

namespace troupe::actors::network {

/// The cluster that the kernel is to be made like; stays in the process.
struct kernel_job {
  std::shared_ptr<const policies::network::cluster_view> cluster;
};

/// Why pods of this node do not reach all that they should, whatever other nodes do.
struct host_problem {
  std::string reason, message; ///< "FirewallClosed"; what is wrong and which command helps
  bool operator==(const host_problem&) const = default;
};

struct kernel_report {
  std::size_t steps = 0; ///< what was changed
  bool tunnel = false;   ///< some nodes are reached through it
  std::vector<std::string> problems; ///< nodes that may not be reached; trying again does not help
  std::vector<std::string> errors;   ///< what the kernel refused
  std::vector<host_problem> host;
  std::optional<bool> needs_tunnel{}; ///< See `layout_plan`.
};

/// The one that programs the kernel. It blocks, so it has a thread of its own.
using kernel_actor = caf::typed_actor<
  /// Compares the kernel with the cluster and brings it in line, as far as it lets itself. Fails if the kernel cannot
  /// even be read; then nothing was changed. May be repeated.
  caf::replies_to<write_atom, kernel_job>::with<kernel_report>>;

struct routes_config {
  std::string instance;     ///< part of the tunnel's name
  std::string cluster_id;   ///< the same on all nodes of a cluster
  std::string node_name;
  // The next four are dual-stack lists.
  std::string node_ip;      ///< by which other nodes reach this one
  std::string pod_cidr;     ///< of this node's pods
  std::string cluster_cidr; ///< of all pods
  std::string service_cidr;
  std::uint16_t api_port = 0; ///< of the API server on this node; 0: there is none
  std::uint16_t vxlan_port = 8472; ///< UDP, the same on all nodes
  bool direct = true;       ///< false: no direct routes, for networks that let only their own addresses pass
  bool external_network = false; ///< A CNI plugin routes to the pods of other nodes.
  bool wireguard = false;   ///< The WireGuard actor routes to the pods of other nodes.
  net::firewall::edit_scope firewall_edits = net::firewall::edit_scope::recognized;
  bool hollow = false;      ///< plans, but leaves the kernel alone
  caf::timespan settle = std::chrono::milliseconds(20); ///< changes that come within it are one job
  caf::timespan reconcile = std::chrono::seconds(5);    ///< how often the kernel is compared with the plan
  caf::timespan repair = std::chrono::milliseconds(500);///< the same after a change that others made
  caf::timespan kernel_timeout = std::chrono::seconds(30);
  caf::timespan retry_min = std::chrono::milliseconds(200), retry_max = std::chrono::seconds(15);
};

} // namespace troupe::actors::network

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::network::kernel_job)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::network::kernel_report)
