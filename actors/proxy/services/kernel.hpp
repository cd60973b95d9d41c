#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/proxy/services/messages.hpp"
#include "net/nftables/conntrack.hpp"
#include "net/nftables/script.hpp"
#include "net/nftables/table_watch.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <string>
#include <vector>

namespace troupe::actors::proxy {

struct kernel_state {
  static inline const char* name = "proxy_kernel";
  using self_pointer = stateful<kernel_state, kernel_actor::base>*;
  explicit kernel_state(self_pointer s) : self(s) {}

  caf::result<std::uint64_t> write(const kernel_job& job);
  bool check();
  void forget_clients(const net::nftables::change& c);
  std::set<net::nftables::udp_flow> postpone_dns_flows(std::set<net::nftables::udp_flow> flows);
  void fade();

  self_pointer self;
  proxy_config config;
  std::string table;
  std::uint32_t generation = 0; ///< of the packet filter when both tables were seen; 0: never
  bool has_written = false;
  std::map<text::ip_family, net::nftables::script_writer> writers;
  std::map<text::ip_family, net::nftables::table_watch> watches;
  std::map<net::nftables::udp_flow, int> fading; ///< Flows to former DNS endpoints, and their remaining seconds
};

/// Programs the kernel of the calling thread's network namespace. Must be spawned with `spawn_blocking`.
kernel_actor::behavior_type kernel(kernel_state::self_pointer self, proxy_config config);

struct hollow_kernel_state {
  static inline const char* name = "proxy_hollow_kernel";
};
/// Accepts every job and does nothing.
kernel_actor::behavior_type hollow_kernel(stateful<hollow_kernel_state, kernel_actor::base>* self);

/// The kernel's programmer that the configuration asks for.
[[nodiscard]] kernel_actor spawn_kernel(caf::local_actor& parent, const environment& env, const proxy_config& config);

/// Removes the Service rules of an instance that no longer runs the proxy. Blocks. Returns what could not be removed.
[[nodiscard]] std::vector<std::string> remove_rules(const std::string& instance);

/// Removes what proxy and DNS of a stopped instance have left in the kernel: the packet filter table and the DNS
/// address on the loopback interface. Blocks; fine if nothing is there. What could not be removed, one sentence each.
[[nodiscard]] std::vector<std::string> purge(const std::string& instance, const std::string& dns_address);

} // namespace troupe::actors::proxy
