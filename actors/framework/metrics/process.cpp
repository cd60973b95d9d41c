#include "actors/framework/metrics/process.hpp"
#include "actors/framework/metrics/memory_usage.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include "policies/runtime/interface/cgroup.hpp"
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <sys/resource.h>
#include <unistd.h>

namespace troupe::actors::metrics {

namespace {

std::string text_of(const char* path) {
  std::ifstream in(path);
  return {std::istreambuf_iterator<char>(in), {}};
}

/// The numbers of /proc/self/stat behind the name of the program, which may have spaces: the first is field 4.
std::vector<double> fields_of(const std::string& stat) {
  std::istringstream words(stat.substr(std::min(stat.rfind(')'), stat.size())));
  std::string skipped;
  words >> skipped >> skipped;
  return {std::istream_iterator<double>(words), {}};
}

} // namespace

std::string process_page() {
  constexpr std::size_t first = 4, user_time = 14, system_time = 15, begun = 22, virtual_bytes = 23, pages = 24;
  auto fields = fields_of(text_of("/proc/self/stat"));
  if (fields.size() <= pages - first) return {};
  auto field = [&](std::size_t number) { return fields[number - first]; };
  const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  policies::metrics::exposition out;
  auto add = [&](const char* name, const char* type, const char* help, double value) {
    out.family(name, type, help);
    out.add({}, value);
  };
  add("process_cpu_seconds_total", "counter", "Total user and system CPU time spent in seconds.",
      (field(user_time) + field(system_time)) / ticks);
  std::error_code ignored;
  auto open = std::distance(std::filesystem::directory_iterator("/proc/self/fd", ignored), {});
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0)
    add("process_max_fds", "gauge", "Maximum number of open file descriptors.", static_cast<double>(files.rlim_cur));
  add("process_open_fds", "gauge", "Number of open file descriptors.", static_cast<double>(open));
  add("process_resident_memory_bytes", "gauge", "Resident memory size in bytes.",
      field(pages) * static_cast<double>(::sysconf(_SC_PAGESIZE)));
  add("process_start_time_seconds", "gauge", "Start time of the process since unix epoch in seconds.",
      static_cast<double>(policies::oci::stat_value(text_of("/proc/stat"), "btime")) + field(begun) / ticks);
  add("process_virtual_memory_bytes", "gauge", "Virtual memory size in bytes.", field(virtual_bytes));
  return std::move(out).text() + memory_page(measure_memory());
}

} // namespace troupe::actors::metrics
