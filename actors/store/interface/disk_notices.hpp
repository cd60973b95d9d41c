#pragma once
#include <cstdint>
#include <string>

/// The roles by which a host's fitness monitor publishes the level of its store's disk. Older releases ignore them.
namespace troupe::actors::store {

/// Also published while the level is critical.
inline std::string disk_low_notice(std::uint64_t node) { return "fitness/" + std::to_string(node) + "/disk-low"; }
inline std::string disk_critical_notice(std::uint64_t node) {
  return "fitness/" + std::to_string(node) + "/disk-critical";
}

} // namespace troupe::actors::store
