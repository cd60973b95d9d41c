#include "tools/bench/procfs.hpp"
#include "policies/text/strings.hpp"
#include "policies/text/words.hpp"
#include "tools/options/text_file.hpp"
#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fmt/format.h>
#include <map>
#include <set>
#include <unistd.h>

namespace troupe::tools::bench {

namespace {

namespace fs = std::filesystem;
namespace proc_text = policies::metrics;

std::vector<pid_t> numbered_folders(const std::string& path) {
  std::vector<pid_t> out;
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error))
    if (const auto pid = text::parse_integer<pid_t>(it->path().filename().string())) out.push_back(*pid);
  return out;
}

} // namespace

std::optional<process_usage> parse_stat(std::string_view text, double ticks_per_second) {
  // The name stands in parentheses and may hold any character, also ") ".
  const auto open = text.find('('), close = text.rfind(')');
  if (open == std::string_view::npos || close == std::string_view::npos || close < open) return std::nullopt;
  process_usage out;
  out.pid = static_cast<pid_t>(proc_text::number(text));
  out.name = text.substr(open + 1, close - open - 1);
  std::vector<std::string_view> fields; // From field 3, the state, on.
  for (auto rest = text.substr(close + 1); fields.size() < 18;) {
    const auto begin = rest.find_first_not_of(" \n");
    if (begin == std::string_view::npos) break;
    const auto end = std::min(rest.find_first_of(" \n", begin), rest.size());
    fields.push_back(rest.substr(begin, end - begin));
    rest.remove_prefix(end);
  }
  if (fields.size() < 18) return std::nullopt;
  out.parent = static_cast<pid_t>(proc_text::number(fields[1]));
  out.cpu_seconds =
      static_cast<double>(proc_text::number(fields[11]) + proc_text::number(fields[12])) / ticks_per_second;
  out.threads = proc_text::number(fields[17]);
  return out;
}

std::uint64_t number_after(std::string_view text, std::string_view name) noexcept {
  while (!text.empty()) {
    const auto line = proc_text::next_line(text);
    if (!line.starts_with(name) || line.size() <= name.size() || line[name.size()] != ':') continue;
    const auto digits = line.find_first_of("0123456789", name.size());
    return digits == std::string_view::npos ? 0 : proc_text::number(line.substr(digits));
  }
  return 0;
}

std::optional<process_usage> read_process(pid_t pid) {
  const auto folder = fmt::format("/proc/{}", pid);
  auto out = parse_stat(read_or_empty(folder + "/stat"), static_cast<double>(::sysconf(_SC_CLK_TCK)));
  if (!out) return out;
  // The kernel's name is cut to 15 bytes, and "exe" for a program that started itself again.
  std::error_code error;
  const auto program = fs::read_symlink(folder + "/exe", error).filename().string();
  if (!error && !program.empty()) out->name = program.substr(0, program.find(' '));
  const auto status = read_or_empty(folder + "/status");
  out->rss_kib = number_after(status, "VmRSS");
  out->anonymous_kib = number_after(status, "RssAnon");
  out->peak_rss_kib = number_after(status, "VmHWM");
  out->pss_kib = number_after(read_or_empty(folder + "/smaps_rollup"), "Pss");
  for (const auto thread : numbered_folders(folder + "/task")) {
    const auto text = read_or_empty(fmt::format("{}/task/{}/status", folder, thread));
    out->switches += number_after(text, "voluntary_ctxt_switches") + number_after(text, "nonvoluntary_ctxt_switches");
  }
  return out;
}

std::uint64_t read_memory(const std::vector<int>& pids) {
  std::uint64_t sum = 0;
  for (const auto pid : pids)
    if (const auto p = read_process(pid)) sum += p->rss_kib;
  return sum;
}

double thread_cpu_seconds() {
  timespec t{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) / 1e9;
}

bool names_path(std::string_view command_line, std::string_view path) noexcept {
  if (path.empty()) return false;
  for (auto at = command_line.find(path); at != std::string_view::npos; at = command_line.find(path, at + 1)) {
    const auto rest = command_line.substr(at + path.size());
    // Not "/data/c1" in "/data/c10".
    if (rest.empty() || rest[0] == '/' || rest[0] == '\0' || rest[0] == ' ') return true;
  }
  return false;
}

std::vector<pid_t> related_processes(pid_t pid, const std::vector<std::string>& marks) {
  std::multimap<pid_t, pid_t> children;
  std::set<pid_t> found;
  for (const auto each : numbered_folders("/proc")) {
    const auto stat = parse_stat(read_or_empty(fmt::format("/proc/{}/stat", each)), 1);
    if (!stat || each == pid || each == ::getpid()) continue;
    children.emplace(stat->parent, each);
    const auto words = read_or_empty(fmt::format("/proc/{}/cmdline", each));
    for (const auto& mark : marks)
      if (names_path(words, mark)) found.insert(each);
  }
  std::vector<pid_t> open(found.begin(), found.end());
  open.push_back(pid);
  while (!open.empty()) {
    const auto [first, last] = children.equal_range(open.back());
    open.pop_back();
    for (auto it = first; it != last; ++it)
      if (found.insert(it->second).second) open.push_back(it->second);
  }
  return {found.begin(), found.end()};
}

} // namespace troupe::tools::bench
