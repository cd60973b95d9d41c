#include "actors/metrics/load.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <algorithm>
#include <ctime>
#include <fstream>
#include <unistd.h>

namespace troupe::actors::metrics {

policies::metrics::load_reading read_load() {
  constexpr double second_ns = 1e9;
  policies::metrics::machine_files files;
  std::getline(std::ifstream("/proc/stat"), files.stat); // The first line has the sums.
  std::getline(std::ifstream("/proc/meminfo"), files.meminfo, '\0');
  auto machine = policies::metrics::usage_of_machine(files, ::sysconf(_SC_CLK_TCK));
  std::uint64_t mapped_pages = 0, resident_pages = 0;
  std::ifstream("/proc/self/statm") >> mapped_pages >> resident_pages;
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  auto& counted = instruments::instance();
  return {.cpu_seconds = static_cast<double>(machine.now.cpu_ns) / second_ns,
          .process_cpu_seconds = static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / second_ns,
          .memory_bytes = machine.now.working_set_bytes,
          .process_memory_bytes = resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)),
          .cores = static_cast<std::uint64_t>(std::max(::sysconf(_SC_NPROCESSORS_ONLN), 1L)),
          .memory_capacity = machine.memory_capacity,
          .requests = policies::metrics::read_request_totals(counted.page("apiserver_request_total") +
                                                             counted.page("apiserver_request_duration_seconds"))};
}

} // namespace troupe::actors::metrics
