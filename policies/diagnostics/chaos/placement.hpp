#pragma once
#include "policies/diagnostics/chaos/chance.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/framework/components.hpp"
#include <string_view>
#include <vector>

/// Chooses where the components of a simulated cluster run, and checks what its hosts can reach.
namespace troupe::policies::chaos {

/// The components of each node. Node n has the index n - 1.
using layout = std::vector<cluster::component_set>;

/// Returns the layout in which a run starts. In a random one, exactly the control-plane nodes have the store or the
/// API server, the first has both, and every component runs somewhere.
[[nodiscard]] layout initial_layout(const shape& nodes, std::uint64_t seed);

/// Whether the fault adds, removes or moves a component. Such a fault is not undone.
[[nodiscard]] bool changes_placement(fault_kind kind) noexcept;
/// Whether the scenario has a fault that changes the placement.
[[nodiscard]] bool changes_placement(const scenario& s);

/// Chooses the component and the nodes of such a fault, so that it fits `current`. The removal of a component's last
/// instance is chosen now and then, because the cluster must reject it.
void choose_change(fault& f, const layout& current, chance& random);

/// Updates `current` as the cluster is expected to.
void apply_change(const fault& f, layout& current);

/// Whether a host with these components may have a provider for the role in its directory. This deliberately does not
/// use policies/cluster/reach, which it checks.
[[nodiscard]] bool is_granted(cluster::component_set components, std::string_view role, bool remote);

} // namespace troupe::policies::chaos
