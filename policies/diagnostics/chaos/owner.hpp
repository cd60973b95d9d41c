#pragma once
#include "policies/diagnostics/chaos/chance.hpp"
#include <cstdint>
#include <vector>

/// What the owner of a cluster does with its control plane: commands, and machines that are lost.
namespace troupe::policies::chaos {

/// As a load of a scenario.
struct owner_load {
  std::uint64_t every_ms = 0; ///< between two commands, about; 0: none
  std::uint32_t most = 5;     ///< control-plane nodes at a time
};

struct owned_master {
  std::uint64_t id = 0;
  bool lost = false; ///< the machine is gone for good, and the cluster was not told yet
  bool votes = false, leads = false;
};

struct owner_view {
  std::vector<owned_master> masters;
  bool at_rest = false;   ///< the right ones vote, and nothing changes
  std::uint32_t most = 5; ///< control-plane nodes at a time
};

enum class owner_act : std::uint8_t {
  none,
  join,   ///< another node for the control plane
  remove, ///< `troupe node remove`, then `troupe down --purge` there; of a lost one only the first
  lose,   ///< the machine ends for ever, without a word
  voters, ///< `troupe store voters`
};
struct owner_command {
  owner_act what = owner_act::none;
  std::uint64_t node = 0;
  std::uint32_t voters = 0;
};

/// The next thing that happens. A machine is lost only while the voters that are left have a majority: more no cluster
/// survives. Commands are not so careful: it is for the cluster to refuse them.
[[nodiscard]] owner_command next_command(const owner_view& view, chance& c);

} // namespace troupe::policies::chaos
