#include "actors/cluster/lifecycle/clock_step.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/framework/health/problems/clock_implausible.hpp"
#include "policies/framework/health/problems/clock_not_saved.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

/// This must be shorter than the backdating of certificates, so that they are valid at the saved time.
constexpr std::chrono::hours clock_save_interval{6};

/// The time is written twice, because one damaged digit could move the node's time by years.
std::string clock_file_content(api::time_point time) { return fmt::format("{0}\n{0}\n", api::format_time(time)); }

std::optional<api::time_point> saved_time(const std::string& data_dir, node_disk& disk) {
  const auto file = data_dir + "/clock";
  const auto content = disk.load(file).value_or("");
  const auto time = api::parse_time(content.substr(0, content.find('\n')));
  if (time && content == clock_file_content(*time)) return time;
  if (disk.exists(file)) spdlog::warn("troupe: saved_time_unreadable path={}", file);
  return std::nullopt;
}

/// Returns the period in which all of the node's readable certificates are valid, if it has any.
std::optional<std::pair<api::time_point, api::time_point>> validity_period(const std::string& data_dir,
                                                                           node_disk& disk) {
  auto begin = api::time_point::min(), end = api::time_point::max();
  for (const auto* name : {"ca", "node", "apiserver", "admin"}) {
    const auto facts = disk.load(fmt::format("{}/pki/{}.crt", data_dir, name)).and_then(net::certificates::inspect);
    if (!facts) continue;
    begin = std::max(begin, std::chrono::floor<api::duration>(facts->not_before));
    end = std::min(end, std::chrono::floor<api::duration>(facts->not_after));
  }
  if (end == api::time_point::max()) return std::nullopt;
  return std::pair(begin, end);
}

class clock_check final : public lifecycle_step {
public:
  clock_check() : lifecycle_step(health::clock_not_saved) {}

  task<> run(running_node& node) override {
    auto* guard = node.context.host.clock();
    if (guard == nullptr) co_return;
    const auto problem = guard->problem();
    node.problems.set(health::clock_implausible, {}, problem);
    if (problem.empty()) save(node, guard->now());
  }

private:
  void save(running_node& node, api::time_point now) {
    if (saved_ && std::chrono::abs(now - *saved_) < clock_save_interval) return;
    auto& disk = node.context.host.disk();
    unwrap(disk.save_public(node.config.data_dir + "/clock", clock_file_content(now)));
    const auto before = std::exchange(saved_, now);
    if (!before || !node.config.runs(component::apiserver)) return;
    // A renewal needs a valid certificate, but a starting API server host signs its own.
    const auto valid = validity_period(node.config.data_dir, disk).value_or(std::pair(now, now));
    // The limits are checked separately, because the CA may have expired at the wrong time at which they were issued.
    if ((now < valid.first && valid.first <= *before) || (*before <= valid.second && valid.second < now))
      node.restart("the certificates are not valid at the current time");
  }

  std::optional<api::time_point> saved_;
};

} // namespace

void start_clock(const std::string& data_dir, node_host& host) {
  auto* guard = host.clock();
  if (guard == nullptr) return;
  auto last_run = saved_time(data_dir, host.disk());
  // Deleting the file makes the node accept the clock, but damage must not.
  if (!last_run && host.disk().exists(data_dir + "/clock"))
    if (const auto issued = validity_period(data_dir, host.disk()))
      last_run = std::max(issued->first, policies::cluster::earliest_date);
  guard->start(last_run);
  const auto problem = guard->problem();
  if (problem.empty()) return;
  spdlog::warn("troupe: clock_ignored why=\"{}\"", problem);
  if (last_run) return;
  const auto valid = validity_period(data_dir, host.disk());
  if (!valid) throw command_error(problem + "; set the clock, for example with NTP, and try again");
  guard->start(std::max(valid->first, policies::cluster::earliest_date));
}

step_ptr clock_step() { return std::make_unique<clock_check>(); }

} // namespace troupe::actors::cluster
