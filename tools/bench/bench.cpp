#include "tools/bench/bench.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/benchmarks.hpp"
#include "tools/options/output.hpp"
#include "tools/options/unit_flags.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <memory>

namespace troupe::tools::bench {

namespace {

using subcommands = std::vector<std::pair<CLI::App*, std::function<int()>>>;

template <class Options>
Options& add_benchmark(subcommands& all, CLI::App& bench, CLI::App* (*declare_flags)(CLI::App&, Options&),
                       int (*run)(const Options&)) {
  auto options = std::make_shared<Options>();
  all.emplace_back(declare_flags(bench, *options), [options, run] {
    try {
      return run(*options);
    } catch (const command_error& reason) {
      return complain(reason.what());
    }
  });
  return *options;
}

template <class Number>
void add_number(CLI::App* app, const char* name, Number& value, int min, int max, const char* help) {
  app->add_option(name, value, help)->check(CLI::Range(min, max))->capture_default_str();
}

void add_seconds(CLI::App* app, const char* name, double& value, const char* help) {
  add_unit_flag(*app, name, value, units::durations(units::millisecond, units::millisecond).or_number(units::second),
                help);
}

void declare_limits(CLI::App* app, load_options& s) {
  app->add_option("--count", s.count, "Stop after this number of operations")->check(CLI::Range(1, 90'000'000));
  add_seconds(app, "--duration", s.duration_s, "Stop after this time (default: 10s, unless --count is set)");
}

void declare_server(CLI::App& app, server_options& s) {
  app.add_option("--kubeconfig", s.kubeconfig, "Path of the kubeconfig (default: $KUBECONFIG, then ~/.kube/config)");
  app.add_option("--context", s.context, "Kubeconfig context (default: the current context)");
  auto* server = app.add_option("--server", s.server,
                                "URL of the API server, instead of a kubeconfig. Use http:// to connect without TLS");
  app.add_option("--token", s.token, "Bearer token");
  app.add_option("--client-cert", s.certificate, "Client certificate file")->needs(server);
  app.add_option("--client-key", s.key, "Private key file of the client certificate")->needs(server);
  app.add_option("--ca", s.ca, "CA certificate file that verifies the server")->needs(server);
  app.add_flag("--insecure-skip-tls-verify", s.insecure, "Do not verify the server's certificate")->needs(server);
}

CLI::App* declare_api(CLI::App& bench, api_options& s) {
  auto* app = bench.add_subcommand("api", "Benchmark the API server: durable creates, gets, lists and watches");
  declare_server(*app, s.server);
  declare_output(*app, s.output);
  app->add_option("--mode", s.mode, "Operation to measure")
      ->check(CLI::IsMember({"create", "get", "list", "watch", "all"}))
      ->capture_default_str();
  add_number(app, "--clients", s.clients, 1, 10'000, "Number of concurrent requests");
  declare_limits(app, s);
  add_number(app, "--threads", s.threads, 1, 64, "Number of client threads");
  app->add_flag("--http1", s.http1,
                "Use HTTP/1.1, with one connection per client and watch (default: HTTP/2, like kubectl)");
  app->add_option("--connections", s.connections, "Number of HTTP/2 connections (default: as few as the clients need)");
  add_unit_flag(*app, "--object-bytes", s.object_bytes, units::sizes(1, 0, 900'000).or_number(),
                "Size of the data in each ConfigMap");
  add_number(app, "--objects", s.objects, 1, 1'000'000, "Number of ConfigMaps to get and list");
  app->add_option("--list-limit", s.list_limit, "Page size of list requests")->capture_default_str();
  add_number(app, "--watchers", s.watchers, 1, 50'000, "Number of concurrent watches");
  add_number(app, "--writes", s.writes, 1, 1'000'000, "Number of sequential writes that the watchers receive");
  app->add_option("-n,--namespace", s.name_space,
                  "Namespace to use. If it does not exist, it is created and deleted afterwards")
      ->capture_default_str();
  app->add_option("--pid", s.pids, "Process IDs of the server, to report its CPU time and memory");
  app->add_flag("--keep", s.keep, "Do not delete the objects afterwards");
  app->footer("Works with every Kubernetes API server.\n\nExamples:\n"
              "  troupe bench api --kubeconfig /var/lib/troupe/kubeconfig\n"
              "  troupe bench api --mode create --count 50000 --clients 64 -o json\n"
              "  troupe bench api --mode watch --watchers 1000 --writes 200\n"
              "  troupe bench api --server https://10.0.0.1:6443 --ca ca.crt --client-cert u.crt --client-key u.key\n"
              "  troupe bench api --server http://127.0.0.1:8080 --mode get --http1");
  return app;
}

CLI::App* declare_etcd(CLI::App& bench, etcd_options& s) {
  auto* app = bench.add_subcommand("etcd", "Benchmark a server of the etcd v3 API, such as Troupe or etcd");
  declare_output(*app, s.output);
  app->add_option("--endpoint", s.endpoint, "HOST:PORT of one member")->capture_default_str();
  auto* ca = app->add_option("--ca", s.ca, "CA certificate file that verifies the server. Enables TLS");
  app->add_option("--cert", s.certificate, "Client certificate file")->needs(ca);
  app->add_option("--key", s.key, "Private key file of the client certificate")->needs(ca);
  app->add_option("--mode", s.mode, "Operation to measure")
      ->check(CLI::IsMember({"put", "get", "watch", "all"}))
      ->capture_default_str();
  add_number(app, "--clients", s.clients, 1, 10'000, "Number of concurrent requests");
  app->add_option("--connections", s.connections, "Number of connections (default: as few as the clients need)");
  add_number(app, "--threads", s.threads, 1, 64, "Number of client threads");
  declare_limits(app, s);
  add_unit_flag(*app, "--value-bytes", s.value_bytes, units::sizes(1, 0, 1'000'000).or_number(), "Size of each value");
  add_number(app, "--keys", s.keys, 1, 90'000'000, "Number of keys to put and get");
  add_number(app, "--watchers", s.watchers, 1, 10'000'000, "Number of watches to open");
  app->add_flag("--serializable", s.serializable, "Use serializable reads, which may be stale");
  app->add_option("--pid", s.pids, "Process IDs of the server, to report its CPU time and memory");
  app->add_flag("--keep", s.keep, "Do not delete the keys afterwards");
  app->footer("Works with every server of the etcd v3 API.\n\nExamples:\n"
              "  troupe store serve-etcd --data-dir /tmp/kv --listen 127.0.0.1:2379\n"
              "  troupe bench etcd --mode put --clients 64 --value-bytes 1024\n"
              "  troupe bench etcd --endpoint 127.0.0.1:22379 --pid $(pgrep -x etcd) -o json\n"
              "  troupe bench etcd --mode watch --watchers 100000 --pid $(pgrep -x etcd)");
  return app;
}

CLI::App* declare_hollow(CLI::App& bench, hollow_options& s) {
  auto* app = bench.add_subcommand("hollow", "Benchmark a temporary cluster with many simulated nodes and pods");
  declare_output(*app, s.output);
  add_number(app, "--nodes", s.nodes, 1, 20000, "Number of simulated nodes");
  add_number(app, "--pods", s.pods, 1, 500'000, "Total number of pods");
  add_number(app, "--deployments", s.deployments, 1, 10'000, "Number of Deployments that the pods are divided among");
  add_unit_flag(*app, "--heartbeat-seconds", s.heartbeat_seconds, units::whole_seconds(0, units::hour),
                "Time to measure the empty nodes first, to estimate CPU time per pod without heartbeats (cycle: 1m)");
  app->add_flag("--bare", s.bare, "Create pods directly instead of through Deployments");
  add_number(app, "--clients", s.clients, 1, 1000, "Number of concurrent requests");
  add_seconds(app, "--timeout", s.timeout_s, "How long to wait for the nodes and pods");
  app->add_option("--data-root", s.data_root, "Parent of the temporary data directory (default: $TMPDIR or /tmp)");
  app->footer("This command does not need root, and it deletes the cluster afterwards.\n\n"
              "Examples:\n"
              "  troupe bench hollow\n"
              "  troupe bench hollow --nodes 100 --pods 1000 --deployments 10\n"
              "  troupe bench hollow --bare -o json");
  return app;
}

CLI::App* declare_pods(CLI::App& bench, pods_options& s) {
  auto* app = bench.add_subcommand("pods", "Measure how long pods take to become Ready and to be deleted");
  declare_server(*app, s.server);
  declare_output(*app, s.output);
  add_number(app, "--count", s.count, 1, 100'000, "Total number of pods");
  add_number(app, "--parallel", s.parallel, 1, 1000, "Number of concurrent pods");
  app->add_option("--image", s.image, "Image to run. The nodes must already have it")->capture_default_str();
  add_unit_flag(*app, "--grace", s.grace_s, units::whole_seconds(0, units::minute),
                "Termination grace period of the pods");
  add_seconds(app, "--timeout", s.timeout_s, "Timeout for each pod");
  app->add_option("-n,--namespace", s.name_space,
                  "Namespace to use. If it does not exist, it is created and deleted afterwards")
      ->capture_default_str();
  app->add_flag("--keep", s.keep, "Do not delete the namespace afterwards");
  app->footer("The client measures the time from sending a request to receiving the matching watch event.\n\n"
              "Examples:\n"
              "  tools/sample/make-image /tmp/web.tar && troupe image load /tmp/web.tar && troupe bench pods\n"
              "  troupe bench pods --count 20 --image registry.k8s.io/pause:3.9 --kubeconfig ~/.kube/config");
  return app;
}

CLI::App* declare_idle(CLI::App& bench, idle_options& s) {
  auto* app = bench.add_subcommand("idle", "Measure the memory and CPU usage of an idle process");
  declare_output(*app, s.output);
  auto* which = app->add_option_group("process");
  which->add_option("--pid", s.pid, "ID of the process to measure")->check(CLI::PositiveNumber);
  which->add_option("--data-dir", s.data_dir, "Data directory of the node to measure");
  which->require_option(1);
  add_seconds(app, "--duration,--seconds", s.seconds, "Duration of the measurement");
  app->footer("Helper processes such as conmon are listed separately.\n\n"
              "Examples:\n"
              "  troupe bench idle --data-dir /var/lib/troupe\n"
              "  troupe bench idle --pid $(pgrep -x etcd) --duration 10s -o yaml");
  return app;
}

CLI::App* declare_startup(CLI::App& bench, startup_options& s) {
  auto* app = bench.add_subcommand("startup", "Measure how long a cluster takes to start and to restart");
  declare_output(*app, s.output);
  add_number(app, "--runs", s.runs, 1, 1000, "Number of clusters to start");
  app->add_option("--runtime", s.runtime, "Container runtime (default: embedded for root, otherwise hollow)")
      ->check(CLI::IsMember({"embedded", "hollow"}));
  app->add_flag("--sample", s.sample,
                "Also measure the time until the sample Deployment is Ready and its Service responds by DNS name");
  app->add_option("--image-archive", s.image_archive, "Archive of the sample image")->check(CLI::ExistingFile);
  app->add_option("--data-root", s.data_root, "Parent of the temporary data directories (default: $TMPDIR or /tmp)");
  app->footer(
      "This command deletes its clusters afterwards.\n\n"
      "Examples:\n"
      "  troupe bench startup\n"
      "  tools/sample/make-image /tmp/web.tar && troupe bench startup --sample --image-archive /tmp/web.tar --runs 5");
  return app;
}

} // namespace

void print_report(const report& out, const std::string& output) {
  if (!out.sections.empty()) fmt::print("{}", render(out, parse_format(output).value_or(format::text)));
}

int finish(const load_options& options, const report& out, const error_or<>& measured,
           const std::function<error_or<>()>& clean_up) {
  int code = measured || interrupted() ? 0 : complain(measured.error().message());
  if (!options.keep)
    if (auto ok = clean_up(); !ok) code = complain(ok.error().message());
  print_report(out, options.output);
  return interrupted() ? complain("interrupted") : code;
}

loop_options load_options::plan(wire how, std::uint64_t objects) const {
  load_limit limit{count, from_seconds(duration_s)};
  if (limit.count == 0 && limit.duration.count() == 0) limit.duration = usual_duration;
  return {how, spread(clients, threads, how, connections, usual_streams), limit, 0, objects};
}

std::function<std::optional<int>()> declare(CLI::App& app, cluster_flag_declaration declare_cluster) {
  auto* bench = app.add_subcommand("bench", "Run benchmarks");
  bench->require_subcommand(1);
  bench->footer(
      "Results are printed as a table, or with -o json or yaml for scripts.\nSee docs/reference/benchmarks.md for the "
      "published results and their method.\n\nExamples:\n  troupe bench api --mode create --clients 64\n  troupe bench "
      "startup\n  troupe bench idle --data-dir /var/lib/troupe -o json");
  subcommands all;
  auto& api_flags = add_benchmark(all, *bench, declare_api, run_api);
  declare_cluster(*all.back().first, api_flags.server.kubeconfig);
  auto& pods_flags = add_benchmark(all, *bench, declare_pods, run_pods);
  declare_cluster(*all.back().first, pods_flags.server.kubeconfig);
  add_benchmark(all, *bench, declare_startup, run_startup);
  add_benchmark(all, *bench, declare_idle, run_idle);
  add_benchmark(all, *bench, declare_etcd, run_etcd);
  add_benchmark(all, *bench, declare_hollow, run_hollow);
  return [all]() -> std::optional<int> {
    for (const auto& [command, run] : all)
      if (*command) return run();
    return std::nullopt;
  };
}

} // namespace troupe::tools::bench
