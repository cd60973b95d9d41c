#pragma once
#include "policies/diagnostics/inspector/node_result.hpp"
#include "policies/diagnostics/inspector/rates.hpp"
#include "policies/framework/load/api_clients.hpp"
#include "policies/framework/load/cpu_load.hpp"
#include "policies/framework/load/pod_delays.hpp"

/// The part of `troupe inspect top` that is about the user's clients, pods and hosts.
namespace troupe::policies::inspection {

/// The percentage of the last 10 seconds in which some process of the host waited for each resource.
struct host_pressure {
  double cpu = 0, memory = 0, io = 0;

  static void fields(auto& self, auto field) {
    field("cpu", self.cpu);
    field("memory", self.memory);
    field("io", self.io);
  }
};

/// A node's report for a `load_query`.
struct load_report {
  api_load requests{};
  pod_delay_report pods{};
  cpu_load cpu{};
  std::string cpu_error{};                 ///< The reason why `cpu` is empty although the node has a kubelet
  std::optional<host_pressure> pressure{}; ///< Unset if the kernel does not report it

  static void fields(auto& self, auto field) {
    field("api", self.requests);
    pod_delay_report::fields(self.pods, field);
    cpu_load::fields(self.cpu, field);
    field.omit_empty("cpuError", self.cpu_error);
    field("pressure", self.pressure);
  }
};

/// Returns the rate of requests to all API servers, and a table of the clients that cause most of their load.
[[nodiscard]] std::string api_clients_text(const node_results<load_report>& nodes, std::size_t clients_max);
/// Returns a line for each host under pressure, slow step of a pod and throttled container.
[[nodiscard]] std::string workload_findings_text(const node_results<load_report>& nodes);
/// Removes the actors that only waited for a pull, hook or probe that the reports name.
[[nodiscard]] std::vector<actor_row> without_waiting_actors(std::vector<actor_row> rows,
                                                            const node_results<load_report>& nodes);

} // namespace troupe::policies::inspection
