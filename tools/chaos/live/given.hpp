#pragma once
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <vector>

/// Scenarios on a cluster that is there already: its nodes stand for those of the scenario, and break themselves.
namespace troupe::tools::chaos::live {

/// What a node is to do to itself, as the API takes it. Names are those of the cluster.
struct node_order {
  std::string fault, node;
  std::uint64_t for_ms = 0;
  std::int64_t by_ms = 0; ///< of a loss: percent
  std::string actor;
  std::string others; ///< whom it is to lose, with commas between; empty: all
};
[[nodiscard]] std::string order_path(const node_order& o);

struct place {
  std::string name, address;
  std::uint16_t api_port = 0; ///< of a control-plane node
};

/// The first nodes of each role, as many as the scenario has, of what the API tells of nodes and of their faults. The
/// error says who is missing, or does not allow any.
[[nodiscard]] error_or<std::vector<place>> choose_nodes(const api::json::object& nodes, const api::json::object& faults,
                                                        const policies::chaos::shape& wanted);

/// What nodes do to themselves to make a fault; the error says why they can't. Without times.
[[nodiscard]] error_or<std::vector<node_order>> orders_of(const policies::chaos::fault& f,
                                                          const std::vector<place>& nodes);

} // namespace troupe::tools::chaos::live
