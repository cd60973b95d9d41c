#pragma once
#include <cstdint>
#include <random>

namespace troupe::actors {

/// From the operating system: for what nobody may guess. Never for what a simulated run has to repeat.
[[nodiscard]] inline std::uint32_t system_chance() {
  std::random_device device;
  return device();
}

} // namespace troupe::actors
