#pragma once
#include <cstdint>
#include <string>

/// The roles by which a host's fitness monitor publishes its disk level and cut links. Older releases ignore them.
namespace troupe::actors::store {

/// Also published while the level is critical.
inline std::string disk_low_notice(std::uint64_t node) { return "fitness/" + std::to_string(node) + "/disk-low"; }
inline std::string disk_critical_notice(std::uint64_t node) {
  return "fitness/" + std::to_string(node) + "/disk-critical";
}

/// `node` has no link to the control-plane node `peer`, which another node reaches.
inline std::string cut_notice(std::uint64_t node, std::uint64_t peer) {
  return "fitness/" + std::to_string(node) + "/cut-from-" + std::to_string(peer);
}

} // namespace troupe::actors::store
