#include "actors/framework/metrics/process.hpp"
#include "policies/api/object.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include "policies/runtime/interface/cgroup.hpp"
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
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
  out.scalar("process_cpu_seconds_total", "counter", "Total user and system CPU time spent in seconds.",
             (field(user_time) + field(system_time)) / ticks);
  std::error_code ignored;
  auto open = std::distance(std::filesystem::directory_iterator("/proc/self/fd", ignored), {});
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0)
    out.scalar("process_max_fds", "gauge", "Maximum number of open file descriptors.",
               static_cast<double>(files.rlim_cur));
  out.scalar("process_open_fds", "gauge", "Number of open file descriptors.", static_cast<double>(open));
  out.scalar("process_resident_memory_bytes", "gauge", "Resident memory size in bytes.",
             field(pages) * static_cast<double>(::sysconf(_SC_PAGESIZE)));
  out.scalar("process_start_time_seconds", "gauge", "Start time of the process since unix epoch in seconds.",
             static_cast<double>(policies::oci::stat_value(text_of("/proc/stat"), "btime")) + field(begun) / ticks);
  out.scalar("process_virtual_memory_bytes", "gauge", "Virtual memory size in bytes.", field(virtual_bytes));
  return std::move(out).text() + memory_page(measure_memory());
}

} // namespace troupe::actors::metrics

/// See jemalloc(3). It is null in binaries that use another allocator.
extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

namespace troupe::actors::metrics {

namespace {

std::optional<std::int64_t> allocated_bytes() {
  std::uint64_t epoch = 1; // Writing it refreshes the statistics.
  if (mallctl == nullptr || mallctl("epoch", nullptr, nullptr, &epoch, sizeof(epoch)) != 0) return std::nullopt;
  std::size_t bytes = 0, size = sizeof(bytes);
  if (mallctl("stats.allocated", &bytes, &size, nullptr, 0) != 0) return std::nullopt;
  return static_cast<std::int64_t>(bytes);
}

api::json::array sums_by(const std::vector<memory_entry>& accounts, std::string memory_entry::* key) {
  std::map<std::string_view, std::int64_t> sums;
  for (const auto& each : accounts)
    if (!(each.*key).empty()) sums[each.*key] += each.bytes;
  api::json::array out;
  for (const auto& [name, bytes] : sums)
    out.push_back(api::json::object{{"name", name}, {"bytes", bytes}});
  return out;
}

void add_budget(api::json::object& out, const memory_budget& budget) {
  out["budget"] = api::json::object{{"limitBytes", budget.limit()},
                                    {"source", budget.source()},
                                    {"pressure", policies::capacity::to_text(budget.pressure())}};
  auto& namespaces = out["namespaces"].emplace_array();
  for (const auto& [name, size] : budget.data_by_namespace())
    namespaces.push_back(api::json::object{{"name", name}, {"storedBytes", size.stored_bytes}});
}

} // namespace

memory_usage measure_memory() {
  memory_usage out{.heap = allocated_bytes(), .accounts = memory_accounts()};
  out.accounts.push_back({"encodings", {}, static_cast<std::int64_t>(api::cached_encoding_bytes())});
  std::ifstream status("/proc/self/status");
  std::int64_t kibibytes = 0;
  for (std::string word; status >> word;) {
    if (word == "VmRSS:" && status >> kibibytes) out.resident = kibibytes * 1024;
    if (word == "RssAnon:" && status >> kibibytes) out.anonymous = kibibytes * 1024;
  }
  return out;
}

api::json::object memory_document(const memory_usage& usage, const memory_budget* budget) {
  api::json::array accounts;
  std::int64_t attributed = 0;
  for (const auto& each : usage.accounts) {
    attributed += each.bytes;
    accounts.push_back(
        api::json::object{{"owner", each.owner}, {"type", each.type}, {"bytes", each.bytes}, {"items", each.items}});
  }
  api::json::object out;
  if (usage.resident) out["residentBytes"] = *usage.resident;
  if (usage.anonymous) out["anonymousBytes"] = *usage.anonymous;
  if (usage.resident && usage.anonymous) out["fileBytes"] = *usage.resident - *usage.anonymous;
  if (usage.heap) {
    out["heapBytes"] = *usage.heap;
    out["unattributedBytes"] = *usage.heap - attributed;
    if (usage.anonymous) out["overheadBytes"] = *usage.anonymous - *usage.heap;
  }
  out["owners"] = sums_by(usage.accounts, &memory_entry::owner);
  out["types"] = sums_by(usage.accounts, &memory_entry::type);
  out["accounts"] = std::move(accounts);
  if (budget) add_budget(out, *budget);
  return out;
}

std::string memory_page(const memory_usage& usage) {
  policies::metrics::exposition out;
  out.family("troupe_memory_anonymous_bytes", "gauge", "Resident memory that is not backed by files.");
  if (usage.anonymous) out.add({}, static_cast<double>(*usage.anonymous));
  out.family("troupe_memory_heap_bytes", "gauge", "Heap memory that is allocated and not freed.");
  if (usage.heap) out.add({}, static_cast<double>(*usage.heap));
  out.family("troupe_memory_owner_bytes", "gauge", "Estimated heap memory by owner and resource type.");
  for (const auto& each : usage.accounts)
    if (each.bytes != 0) out.add({{"owner", each.owner}, {"resource", each.type}}, static_cast<double>(each.bytes));
  return std::move(out).text();
}

} // namespace troupe::actors::metrics
