#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/guarded_clock.hpp"
#include "actors/framework/base/process_number.hpp"
#include "actors/framework/base/time_zones.hpp"
#include "policies/api/cel/time_zones.hpp"
#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/detail/get_process_id.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

/// CAF tells processes apart by machine and process id, which are the same in two containers and after a restart. This
/// definition goes before the library's: a number that is new in each actor system.
namespace {
std::atomic<std::uint32_t> simulated_process{0};
thread_local std::uint32_t last_process_number = 0;
} // namespace
namespace caf::detail {
uint32_t get_process_id() {
  auto wanted = simulated_process.load();
  last_process_number = wanted != 0 ? wanted : std::random_device{}();
  return last_process_number;
}
} // namespace caf::detail

namespace troupe::actors {

void simulate_process(std::uint32_t number) noexcept { simulated_process = number; }

error_or<> verify_process_number(const caf::actor_system_config& config) {
  const auto node = caf::node_id::default_data::local(config);
  if (static_cast<const caf::node_id::default_data&>(*node).process_id() == last_process_number) return {};
  return failure("this build of CAF ignores Troupe's process ID, so nodes could not detect each other's restarts; use "
                 "a shared CAF library that is linked without -Bsymbolic, such as Debian's");
}

environment::environment(config c)
    : seed_(c.seed), wall_clock_(std::move(c.wall_clock)), clock_problem_(std::move(c.clock_problem)),
      threads_(c.threads) {}

std::shared_ptr<environment> environment::production() {
  policies::cel::set_time_zone_loader(load_time_zone);
  std::random_device device;
  config c;
  c.seed = (std::uint64_t(device()) << 32) | device();
  c.wall_clock = [] { return guarded_clock::of_process().now(); };
  c.clock_problem = [] { return guarded_clock::of_process().problem(); };
  return std::make_shared<environment>(std::move(c));
}

std::shared_ptr<environment> environment::simulated(std::uint64_t seed, caf::actor_system& system,
                                                    api::time_point start) {
  auto& clock = system.clock();
  auto origin = clock.now();
  config c;
  c.seed = seed;
  c.threads = false;
  c.wall_clock = [&clock, origin, start] {
    return start + std::chrono::duration_cast<api::duration>(clock.now() - origin);
  };
  return std::make_shared<environment>(std::move(c));
}

random_source environment::random() {
  std::seed_seq seeds{seed_ & 0xffffffff, seed_ >> 32, drawn_.fetch_add(1)};
  return random_source(seeds);
}

} // namespace troupe::actors
