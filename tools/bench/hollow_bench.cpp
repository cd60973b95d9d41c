#include "policies/api/pod.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/bench_namespace.hpp"
#include "tools/bench/benchmarks.hpp"
#include "tools/bench/event_feed.hpp"
#include "tools/bench/histogram.hpp"
#include "tools/bench/own_cluster.hpp"
#include "tools/bench/procfs.hpp"
#include "tools/bench/report.hpp"
#include "tools/client/api_client.hpp"
#include <algorithm>
#include <atomic>
#include <fmt/format.h>
#include <set>
#include <thread>

namespace troupe::tools::bench {

namespace {

/// Measures the latency that another client sees during a benchmark. It creates a ConfigMap and reads it back, up to
/// ten times per second.
class api_probe {
public:
  api_probe(std::unique_ptr<api_client> api, std::string name_space);

  /// Stops the probe, and adds its latencies and errors.
  void finish(section& out);

private:
  void run(const std::stop_token& stop);
  void measure(const std::string& method, const std::string& path, std::string body);

  std::unique_ptr<api_client> api_;
  std::string name_space_;
  histogram latencies_;
  std::uint64_t failures_ = 0;
  std::jthread thread_; ///< It must be the last member, because it uses the others.
};

api_probe::api_probe(std::unique_ptr<api_client> api, std::string name_space)
    : api_(std::move(api)), name_space_(std::move(name_space)), thread_([this](const auto& stop) { run(stop); }) {}

void api_probe::run(const std::stop_token& stop) {
  constexpr std::chrono::milliseconds interval{100};
  const auto path = collection("configmaps", name_space_);
  for (std::uint64_t number = 0; number == 0 || !stop.stop_requested(); ++number) {
    const auto next = std::chrono::steady_clock::now() + interval;
    measure("POST", path, fmt::format(R"({{"metadata":{{"name":"probe-{}"}}}})", number));
    measure("GET", fmt::format("{}/probe-{}", path, number), {});
    std::this_thread::sleep_until(next);
  }
}

void api_probe::measure(const std::string& method, const std::string& path, std::string body) {
  const auto begin = std::chrono::steady_clock::now();
  const auto response = api_->send(method, path, std::move(body));
  latencies_.record(static_cast<std::uint64_t>((std::chrono::steady_clock::now() - begin).count()));
  if (!response || response->status >= 300) ++failures_;
}

void api_probe::finish(section& out) {
  thread_.request_stop();
  thread_.join();
  out.figures.push_back(milliseconds("api_p50_ms", "API latency p50", latencies_.at(0.5)));
  out.figures.push_back(milliseconds("api_p99_ms", "API latency p99", latencies_.at(0.99)));
  if (failures_ > 0) out.errors.emplace_back("API probe", failures_);
}

constexpr std::string_view place = "bench";

class hollow_session {
public:
  hollow_session(const hollow_options& options, own_cluster& cluster, section& out)
      : options_(options), cluster_(cluster), out_(out), limit_(clock::now() + from_seconds(options.timeout_s)) {}

  error_or<> run() {
    const auto ready = cluster_.start();
    if (!ready) return failure(ready.error());
    add("ready_seconds", "API ready", in_seconds(*ready), "s");
    auto api = cluster_.connect();
    if (!api) return failure(api.error());
    api_ = std::move(*api);
    if (auto ok = await_nodes(); !ok) return ok;
    if (auto ok = measure_heartbeats(); !ok) return ok;
    auto where = bench_namespace::open(*api_, std::string(place));
    if (!where) return failure(where.error());
    auto other_client = cluster_.connect();
    if (!other_client) return failure(other_client.error());
    api_probe probe(std::move(*other_client), std::string(place));
    auto filled = fill();
    probe.finish(out_);
    if (filled) report_process();
    return filled;
  }

private:
  void add(std::string key, std::string label, double value, std::string unit, int digits = 2) {
    out_.figures.push_back({std::move(key), std::move(label), value, std::move(unit), digits});
  }

  error_or<> await_nodes() {
    event_feed feed(*api_, "/api/v1/nodes");
    std::set<std::string, std::less<>> ready;
    while (ready.size() < options_.nodes) {
      if (auto ok = go_on(fmt::format("{} of {} nodes ready", ready.size(), options_.nodes)); !ok) return ok;
      const auto event = feed.next(clock::now() + event_feed::look);
      if (!event || !api::is_node_ready(event->object)) continue;
      ready.emplace(api::object_view(event->object).name());
    }
    add("nodes_ready_seconds", "nodes ready", in_seconds(clock::now() - cluster_.started()), "s");
    return {};
  }

  double cpu_seconds() const { return read_process(cluster_.pid()).value_or(process_usage{}).cpu_seconds; }

  error_or<> wait_idle(std::chrono::seconds time) {
    limit_ += time;
    for (; time.count() > 0; --time) {
      if (auto ok = go_on(fmt::format("measuring heartbeats, {} s left", time.count())); !ok) return ok;
      std::this_thread::sleep_for(std::chrono::seconds(1));
    }
    return {};
  }

  error_or<> measure_heartbeats() {
    if (options_.heartbeat_seconds == 0) return {};
    const std::chrono::seconds window(options_.heartbeat_seconds);
    if (auto ok = wait_idle(window / 4); !ok) return ok; // Controllers still work on the new nodes.
    const auto begin = clock::now();
    const auto before = cpu_seconds();
    if (auto ok = wait_idle(window); !ok) return ok;
    heartbeat_cores_ = (cpu_seconds() - before) / in_seconds(clock::now() - begin);
    add("heartbeat_cpu_percent", "CPU for heartbeats", heartbeat_cores_ * 100, "%");
    return {};
  }

  /// The result without heartbeats is a lower bound, because a busy cluster handles them in larger batches.
  void report_cpu_per_pod(double cpu, double seconds) {
    const auto scale = 1000 / static_cast<double>(pod_count());
    add("cpu_per_pod_ms", "CPU time per pod", cpu * scale, "ms");
    if (options_.heartbeat_seconds > 0)
      add("cpu_per_pod_without_heartbeats_ms", "the same without heartbeats",
          std::max(cpu - (heartbeat_cores_ * seconds), 0.0) * scale, "ms");
  }

  std::size_t pod_count() const {
    return options_.pods - (options_.bare ? 0 : options_.pods % std::min(options_.deployments, options_.pods));
  }

  error_or<> fill() {
    // Pods that are not running yet are none of our business: the watch stays small.
    event_feed feed(*api_, collection("pods", std::string(place)) + "?fieldSelector=status.phase%3DRunning");
    const auto begin = clock::now();
    const auto cpu_before = cpu_seconds();
    loop_result created;
    std::atomic<bool> all_sent{false};
    // The pods come while the requests are still under way.
    std::thread sender([&] {
      created = create();
      all_sent = true;
    });
    auto counted = count(feed, begin, all_sent, created);
    sender.join();
    if (counted) {
      report_cpu_per_pod(cpu_seconds() - cpu_before, in_seconds(clock::now() - begin));
      const auto seconds = in_seconds(created.wall);
      add("create_seconds", options_.bare ? "pods created" : "deployments created", seconds, "s");
      for (const auto& [code, number] : created.statuses)
        if (code >= 300) out_.errors.emplace_back(std::to_string(code), number);
    }
    return counted;
  }

  loop_result create() const {
    const auto to = dialer::make(api_->to(), protocols_of(wire::h1));
    if (!to) return {.fatal = to.error().message()};
    const auto run = new_run_name();
    const auto objects = options_.bare ? options_.pods : std::min(options_.deployments, options_.pods);
    const auto name = fmt::format("app-{}", numbered_text::place);
    const auto path = api_->to().path + collection(options_.bare ? "pods" : "apps/deployments", std::string(place));
    const request_pattern what({api_->to().authority(), api_->to().token}, "POST", path,
                               options_.bare ? bare_pod(name, run, options_.image, 0)
                                             : deployment(name, run, options_.image, options_.pods / objects));
    loop_options plan;
    plan.shares = spread(std::min(options_.clients, objects), 1, wire::h1, 0, 1);
    plan.limit.count = objects;
    return run_closed_loop(*to, what, plan, {});
  }

  error_or<> count(event_feed& feed, clock::time_point begin, const std::atomic<bool>& all_sent,
                   const loop_result& created) {
    const auto wanted = pod_count();
    std::set<std::string, std::less<>> running;
    histogram times;
    while (running.size() < wanted) {
      const auto took = in_seconds(clock::now() - begin);
      if (auto ok = go_on(fmt::format("{} of {} pods running after {:.1f} s", running.size(), wanted, took)); !ok)
        return ok;
      if (all_sent && !created.fatal.empty()) return failure(created.fatal);
      if (all_sent && created.latencies.count() != created.issued)
        return failure("objects could not be created: " + created.first_error);
      const auto event = feed.next(clock::now() + event_feed::look);
      if (!event || event->type == "DELETED") continue;
      if (running.emplace(api::object_view(event->object).name()).second)
        times.record(static_cast<std::uint64_t>((event->at - begin).count()));
    }
    const auto seconds = [](std::uint64_t nanoseconds) { return static_cast<double>(nanoseconds) / 1e9; };
    add("pods", "pods running", static_cast<double>(running.size()), "", 0);
    add("first_pod_seconds", "first pod running", seconds(times.min()), "s");
    add("half_running_seconds", "half of the pods running", seconds(times.at(0.5)), "s");
    add("all_running_seconds", "all pods running", seconds(times.max()), "s");
    add("pods_per_second", "rate", static_cast<double>(running.size()) / seconds(times.max()), "/s", 0);
    return {};
  }

  void report_process() {
    const auto p = read_process(cluster_.pid());
    if (!p) return;
    add("rss_mib", "RSS at the end", static_cast<double>(p->rss_kib) / 1024, "MiB", 1);
    add("anonymous_mib", "anonymous memory at the end", static_cast<double>(p->anonymous_kib) / 1024, "MiB", 1);
    add("peak_rss_mib", "RSS peak", static_cast<double>(p->peak_rss_kib) / 1024, "MiB", 1);
    add("cpu_seconds", "CPU time", p->cpu_seconds, "s");
  }

  error_or<> go_on(const std::string& what) {
    progress_.say(what);
    if (interrupted()) return failure("interrupted");
    if (clock::now() > limit_) return failure("timed out: " + what);
    return {};
  }

  const hollow_options& options_;
  own_cluster& cluster_;
  section& out_;
  clock::time_point limit_;
  std::unique_ptr<api_client> api_;
  progress progress_;
  double heartbeat_cores_ = 0;
};

} // namespace

int run_hollow(const hollow_options& options) {
  catch_signals();
  auto out = open_report();
  auto cluster = unwrap(own_cluster::prepare({options.data_root, "hollow", options.nodes}));
  section figures;
  figures.name = "hollow";
  figures.about =
      options.bare
          ? fmt::format("{} nodes, {} pods created by {} clients", options.nodes, options.pods, options.clients)
          : fmt::format("{} nodes, {} pods in {} Deployments", options.nodes, options.pods, options.deployments);
  const auto ok = hollow_session(options, *cluster, figures).run();
  if (!figures.figures.empty()) out.sections.push_back(std::move(figures));
  print_report(out, options.output);
  return ok ? 0 : complain(ok.error().message());
}

} // namespace troupe::tools::bench
