#include "tools/chaos/app/app_run.hpp"
#include "net/http/target.hpp"
#include "net/process/error_text.hpp"
#include "policies/diagnostics/chaos/app/verdict.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include "tools/chaos/app/cluster.hpp"
#include "tools/chaos/app/http_prober.hpp"
#include "tools/chaos/app/injector.hpp"
#include "tools/chaos/app/run_clock.hpp"
#include "tools/options/command_error.hpp"
#include <fmt/format.h>
#include <future>
#include <list>
#include <mutex>
#include <ranges>
#include <thread>

namespace troupe::tools::chaos::app {

namespace {

/// Repeats one check in the background, and keeps the results.
class sampler {
public:
  /// Returns the error of one probe, or an empty string.
  using probe_function = std::function<std::string()>;

  sampler(const target_cluster& cluster, model::check wanted, const std::string& ns);
  sampler(model::check wanted, probe_function probe);
  sampler(const sampler&) = delete;
  sampler& operator=(const sampler&) = delete;
  ~sampler() { stop(); }

  [[nodiscard]] const model::check& wanted() const { return wanted_; }
  /// Returns an empty string if the latest probes passed, and all of them started after `since_ms`.
  [[nodiscard]] std::string problem(std::int64_t since_ms) const;
  [[nodiscard]] bool has_failed() const;
  /// Probes in progress stay, because the first fault can hit them.
  void forget_finished_probes();
  /// Waits for the probes that have started.
  void stop();
  /// Returns the probes with times relative to `origin_ms`.
  [[nodiscard]] std::vector<model::probe> probes(std::int64_t origin_ms) const;

private:
  void repeat(probe_function probe);
  void read_http_results();
  void add(model::probe result);

  model::check wanted_;
  mutable std::mutex mutex_;
  std::vector<model::probe> probes_; ///< In the order of their start.
  std::unique_ptr<net::process::companion> prober_;
  std::jthread thread_;
};

/// Returns the cluster IP of the Service that the URL names, or an empty string if it names none.
std::string service_address(const target_cluster& cluster, const std::string& url, const std::string& default_ns) {
  const auto parsed = net::http::parse_url(url);
  if (!parsed) throw command_error(fmt::format("{} is not a valid URL", url));
  const auto [ns, name] = model::service_of(parsed->host, default_ns);
  if (name.empty()) return {};
  const auto service = cluster.client().get(fmt::format("/api/v1/namespaces/{}/services/{}", ns, name));
  if (!service && parsed->host.find('.') != std::string::npos) return {}; // It may be a domain.
  if (!service) throw command_error(fmt::format("{}: {} in the namespace {}", url, service.error().message, ns));
  std::string address(api::string_at(*service, {"spec", "clusterIP"}));
  if (!text::parse_ip(address))
    throw command_error(fmt::format("{}: the Service has no cluster IP; use a command check", url));
  return address;
}

sampler::sampler(const target_cluster& cluster, model::check wanted, const std::string& ns)
    : wanted_(std::move(wanted)) {
  if (wanted_.type == model::check_type::http) {
    const auto argument = prober_argument(wanted_, service_address(cluster, wanted_.target, ns));
    prober_ =
        unwrap(net::process::companion::start(cluster.near_services(troupe_command({"chaos", "probe", argument}))));
    thread_ = std::jthread([this](const std::stop_token& stop) {
      read_http_results();
      if (!stop.stop_requested()) add({now_ms(), "the process that sends the requests has exited"});
    });
    return;
  }
  const auto command =
      wanted_.type == model::check_type::command
          ? command_line{"sh", "-ec", wanted_.target}
          : troupe_command({"kubectl", "wait", "--timeout=0", "--for", wanted_.condition, wanted_.target});
  repeat([&cluster, command, timeout_ms = wanted_.timeout_ms] { return error_of(cluster.run(command, timeout_ms)); });
}

sampler::sampler(model::check wanted, probe_function probe) : wanted_(std::move(wanted)) { repeat(std::move(probe)); }

void sampler::repeat(probe_function probe) {
  thread_ = std::jthread([this, probe = std::move(probe)](const std::stop_token& stop) {
    for (auto due = now_ms(); wait_until(due, stop);) {
      const auto began = now_ms();
      auto error = probe();
      // Ctrl-C also kills the command, which is not the application's fault.
      if (!interrupted()) add({began, std::move(error)});
      due = began + static_cast<std::int64_t>(wanted_.every_ms);
    }
  });
}

void sampler::read_http_results() {
  for (auto line = prober_->read_line(); !line.empty(); line = prober_->read_line())
    if (const auto result = policies::documents::read_object(line))
      add({api::int_at(*result, {"atMs"}), std::string(api::string_at(*result, {"error"}))});
}

void sampler::add(model::probe result) {
  const std::scoped_lock lock(mutex_);
  probes_.insert(std::ranges::upper_bound(probes_, result.at_ms, {}, &model::probe::at_ms), std::move(result));
}

std::string sampler::problem(std::int64_t since_ms) const {
  // One success proves little while only some of a Service's pods fail, or while earlier requests may still time out.
  const auto window_ms = std::max<std::uint64_t>(wanted_.timeout_ms, 1000);
  const auto steady_ms = prober_ && wanted_.every_ms < window_ms ? static_cast<std::int64_t>(window_ms) : 0;
  const std::scoped_lock lock(mutex_);
  for (const auto& each : probes_ | std::views::reverse) {
    if (!each.error.empty()) return each.error;
    if (each.at_ms < since_ms) break;
    if (probes_.back().at_ms - each.at_ms >= steady_ms) return {};
  }
  return "too few probes have finished";
}

bool sampler::has_failed() const {
  const std::scoped_lock lock(mutex_);
  return std::ranges::any_of(probes_, [](const auto& each) { return !each.error.empty(); });
}

void sampler::forget_finished_probes() {
  const std::scoped_lock lock(mutex_);
  probes_.clear();
}

void sampler::stop() {
  thread_.request_stop();
  if (prober_) prober_->close_input();
  thread_ = {};
}

std::vector<model::probe> sampler::probes(std::int64_t origin_ms) const {
  const std::scoped_lock lock(mutex_);
  auto out = probes_;
  for (auto& each : out)
    each.at_ms = std::max<std::int64_t>(each.at_ms - origin_ms, 0);
  return out;
}

constexpr std::int64_t poll_ms = 100, progress_ms = 15'000;

class app_run {
public:
  app_run(const target_cluster& cluster, const model::scenario& scenario)
      : cluster_(cluster), scenario_(scenario), namespaces_{scenario.ns} {
    for (const auto& fault : scenario.faults)
      namespaces_.insert(fault.ns);
  }

  model::run_result run(std::uint64_t seed) {
    await_readiness();
    const auto origin = now_ms();
    model::run_result out{.seed = seed, .events = inject_faults(seed, origin)};
    if (!interrupted()) await_recovery();
    out.interrupted = interrupted();
    for (auto& each : samplers_)
      each.stop();
    out.duration_ms = now_ms() - origin;
    for (const auto& each : samplers_) {
      auto& result = out.checks.emplace_back(evaluate(each.wanted(), each.probes(origin), out.events));
      if (!out.interrupted) continue;
      result.failure.clear(); // The application had no chance to recover.
      result.possible_causes.clear();
    }
    if (diagnosis_.valid() && out.outcome() == model::verdict::failed) out.diagnosis = diagnosis_.get();
    return out;
  }

private:
  [[nodiscard]] model::workloads read_workloads() const {
    model::workloads out;
    for (const auto& ns : namespaces_)
      for (const auto* kind : {"Deployment", "StatefulSet", "DaemonSet"})
        model::add_workloads(out, kind,
                             cluster_.list(fmt::format("/apis/apps/v1/namespaces/{}/{}s", ns, text::lower(kind))));
    return out;
  }

  [[nodiscard]] std::string workload_problem() const try {
    return model::workload_problems(before_, read_workloads());
  } catch (const command_error& error) {
    return error.what();
  }

  [[nodiscard]] std::string check_problem(std::int64_t since_ms) const {
    for (const auto& each : samplers_)
      if (const auto problem = each.problem(since_ms); !problem.empty())
        return fmt::format("the check \"{}\" fails: {}", each.wanted().name, problem);
    return {};
  }

  [[nodiscard]] std::string diagnose() const {
    std::string out;
    for (const auto& ns : namespaces_)
      if (const auto why = cluster_.run(troupe_command({"inspect", "why", "--exit-code", "--namespace", ns}));
          !why.ok())
        out += why.out;
    return out;
  }

  /// An application that does not recover may look healthy to Kubernetes.
  [[nodiscard]] std::string target_logs() const {
    std::set<std::pair<std::string, std::string>> selectors;
    for (const auto& fault : scenario_.faults)
      if (!fault.pods.empty()) selectors.emplace(fault.ns, fault.pods);
    std::string out;
    for (const auto& [ns, labels] : selectors)
      out += cluster_.run(troupe_command({"kubectl", "logs", "-n", ns, "-l", labels, "--prefix", "--tail=5"})).out;
    return kubectl::printable(out);
  }

  /// Returns the last problem if it persists until the deadline.
  template <class Problem> [[nodiscard]] std::string await_no(const Problem& problem, std::int64_t deadline_ms) const {
    for (auto report_at = now_ms() + progress_ms;;) {
      auto found = problem();
      if (found.empty() || now_ms() >= deadline_ms || !wait_until(now_ms() + poll_ms)) return found;
      if (now_ms() < report_at) continue;
      fmt::print(stderr, "Still waiting: {}\n{}", found, diagnose());
      report_at = now_ms() + 2 * progress_ms;
    }
  }

  void start_checks(bool only_after) {
    for (const auto& check : scenario_.checks)
      if (check.only_after == only_after) samplers_.emplace_back(cluster_, check, scenario_.ns);
  }

  void await_readiness() {
    fmt::print(stderr, "Waiting for the application to pass its checks\n");
    const auto began = now_ms(), deadline = began + static_cast<std::int64_t>(scenario_.ready_ms);
    auto problem = await_no([&] { return workload_problem(); }, deadline);
    if (problem.empty()) {
      start_checks(false);
      problem = await_no([&] { return check_problem(began); }, deadline);
    }
    if (interrupted()) throw command_error("interrupted before the first fault");
    if (!problem.empty())
      throw command_error(std::string(
          text::trim(fmt::format("the application is not ready before the first fault: {}\n{}", problem, diagnose()))));
    before_ = read_workloads();
    for (auto& each : samplers_)
      each.forget_finished_probes();
  }

  /// The cause of a failure is often gone at the end of the run, so it is read when the first probe fails.
  void watch_until(std::int64_t deadline_ms) {
    while (now_ms() < deadline_ms && wait_until(std::min(deadline_ms, now_ms() + poll_ms)))
      if (!diagnosis_.valid() && std::ranges::any_of(samplers_, &sampler::has_failed))
        diagnosis_ = std::async(std::launch::async, [this] { return diagnose(); });
  }

  std::vector<model::event> inject_faults(std::uint64_t seed, std::int64_t origin_ms) {
    const injector faults(cluster_, namespaces_, seed, origin_ms);
    std::vector<std::future<model::event>> started;
    for (const auto& fault : scenario_.faults) {
      watch_until(origin_ms + static_cast<std::int64_t>(fault.at_ms));
      if (!interrupted()) started.push_back(std::async(std::launch::async, [&] { return faults.inject(fault); }));
    }
    watch_until(origin_ms + static_cast<std::int64_t>(scenario_.duration_ms()));
    std::vector<model::event> events;
    std::ranges::transform(started, std::back_inserter(events), [](auto& each) { return each.get(); });
    return events;
  }

  void await_recovery() {
    fmt::print(stderr, "Waiting for the application to recover\n");
    const auto began = now_ms(), deadline = began + static_cast<std::int64_t>(scenario_.converge_ms);
    samplers_.emplace_back(model::check{.name = "workloads are ready", .every_ms = 250, .error_budget = 100},
                           [this] { return workload_problem(); });
    start_checks(true);
    if (!await_no([&] { return check_problem(began); }, deadline).empty())
      diagnosis_ = std::async(std::launch::deferred, [this] { return diagnose() + target_logs(); });
  }

  const target_cluster& cluster_;
  const model::scenario& scenario_;
  std::set<std::string> namespaces_;
  model::workloads before_;
  std::list<sampler> samplers_;
  std::future<std::string> diagnosis_;
};

} // namespace

model::run_result run_faults(const target_cluster& cluster, const model::scenario& scenario, std::uint64_t seed) {
  return app_run(cluster, scenario).run(seed);
}

} // namespace troupe::tools::chaos::app
