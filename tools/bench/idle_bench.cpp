#include "net/process/process.hpp"
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/benchmarks.hpp"
#include "tools/bench/procfs.hpp"
#include "tools/options/text_file.hpp"
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <iterator>
#include <map>
#include <thread>

namespace troupe::tools::bench {

namespace {

/// The program that runs in a data directory, which `troupe status` knows.
error_or<pid_t> pid_in(const std::string& data_dir) {
  const auto got = net::process::run({.argv = {"/proc/self/exe", "status", "--data-dir", data_dir}});
  const auto at = got.out.find("(process ");
  if (!got.ok() || at == std::string::npos) return failure(fmt::format("no cluster is running in {}", data_dir));
  return static_cast<pid_t>(std::atol(got.out.c_str() + at + 9));
}

/// The directories that helpers of a cluster's pods carry in their command lines.
std::vector<std::string> marks_of(const std::string& data_dir) {
  std::error_code error;
  const auto folder = std::filesystem::weakly_canonical(data_dir, error).string();
  std::vector<std::string> out{data_dir, folder};
  const auto document = api::parse_or_null(read_or_empty(folder + "/cluster.json"));
  if (const auto instance = api::string_at(document, {"instance"}); !instance.empty())
    out.push_back(fmt::format("/run/troupe-{}", instance));
  return out;
}

/// A use that went on through the whole measurement.
struct span {
  process_usage before, after;
};

std::map<pid_t, process_usage> look(const std::vector<pid_t>& pids) {
  std::map<pid_t, process_usage> out;
  for (const auto pid : pids)
    if (auto p = read_process(pid)) out.emplace(pid, std::move(*p));
  return out;
}

section usage_section(std::string name, std::string about, const std::vector<span>& of, double seconds) {
  double cpu = 0, anonymous = 0, rss = 0, pss = 0, switches = 0, threads = 0;
  for (const auto& each : of) {
    cpu += each.after.cpu_seconds - each.before.cpu_seconds;
    anonymous += static_cast<double>(each.after.anonymous_kib) / 1024;
    rss += static_cast<double>(each.after.rss_kib) / 1024;
    pss += static_cast<double>(each.after.pss_kib) / 1024;
    threads += static_cast<double>(each.after.threads);
    // A thread that ended takes its count with it.
    if (each.after.switches > each.before.switches)
      switches += static_cast<double>(each.after.switches - each.before.switches);
  }
  section out{std::move(name), std::move(about)};
  out.figures.push_back({"rss_mib", "RSS", rss, "MiB", 1});
  out.figures.push_back({"anonymous_mib", "anonymous memory", anonymous, "MiB", 1});
  if (pss > 0) out.figures.push_back({"pss_mib", "PSS", pss, "MiB", 1});
  out.figures.push_back({"cpu_percent", "CPU", 100 * cpu / seconds, "% of one core", 2});
  out.figures.push_back({"switches_per_second", "context switches", switches / seconds, "/s", 1});
  out.figures.push_back({"threads", "threads", threads, "", 0});
  return out;
}

} // namespace

int run_idle(const idle_options& options) {
  auto pid = static_cast<pid_t>(options.pid);
  if (pid == 0) pid = unwrap(pid_in(options.data_dir));
  if (!read_process(pid)) return complain(fmt::format("there is no process {}", pid));
  catch_signals();
  auto out = open_report();
  progress line;
  auto pids = related_processes(pid, options.pid == 0 ? marks_of(options.data_dir) : std::vector<std::string>{});
  pids.push_back(pid);
  const auto before = look(pids);
  const auto begin = clock::now();
  const auto end = begin + from_seconds(options.seconds);
  while (clock::now() < end && !interrupted()) {
    line.say(fmt::format("measuring process {} for another {:.0f} s", pid,
                         in_seconds(end - clock::now())));
    std::this_thread::sleep_for(std::min<clock::duration>(std::chrono::milliseconds(200), end - clock::now()));
  }
  line.clear();
  const auto after = look(pids);
  if (!after.contains(pid)) return complain(fmt::format("process {} has exited", pid));
  const auto seconds = in_seconds(clock::now() - begin);
  const auto about = fmt::format("process {} ({}) over {:.0f} s", pid, before.at(pid).name, seconds);
  out.sections.push_back(usage_section("idle", about, {{before.at(pid), after.at(pid)}}, seconds));
  std::map<std::string, std::vector<span>> others;
  for (const auto& [each, usage] : after)
    if (each != pid && before.contains(each)) others[usage.name].push_back({before.at(each), usage});
  for (const auto& [name, of] : others) {
    const auto count = fmt::format("{} helper process{}", of.size(), of.size() == 1 ? "" : "es");
    out.sections.push_back(usage_section(name, count, of, seconds));
  }
  print_report(out, options.output);
  return interrupted() ? complain("interrupted") : 0;
}

} // namespace troupe::tools::bench
