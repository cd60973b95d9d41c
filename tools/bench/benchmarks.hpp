#pragma once
#include "policies/framework/command_error.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/closed_loop.hpp"
#include "tools/bench/machine.hpp"
#include "tools/bench/progress.hpp"
#include "tools/client/api_client.hpp"

namespace troupe::tools::bench {

using clock = std::chrono::steady_clock;

/// The options that `troupe bench api` and `troupe bench etcd` share.
struct load_options {
  std::string output = "text";
  std::string mode = "all";
  std::size_t clients = 64, threads = 1, connections = 0;
  std::uint64_t count = 0;
  double duration_s = 0; ///< If this and `count` are 0, a measurement takes ten seconds.
  bool keep = false;
  std::vector<int> pids; ///< The server processes whose CPU time and memory are reported.

  [[nodiscard]] loop_options plan(wire how, std::uint64_t objects) const;
};

struct api_options : load_options {
  server_options server;
  std::string name_space = "bench";
  std::size_t object_bytes = 400;
  std::size_t objects = 1000;   ///< that gets and lists are spread over
  std::size_t list_limit = 500; ///< objects a list asks for
  std::size_t watchers = 1000, writes = 100;
  bool http1 = false;
};

struct etcd_options : load_options {
  std::string endpoint = "127.0.0.1:2379";
  std::string ca, certificate, key; ///< files; a CA means TLS
  std::size_t value_bytes = 256;
  std::uint64_t keys = 10'000; ///< that puts and gets go round
  std::size_t watchers = 100'000;
  bool serializable = false;
};

struct hollow_options {
  std::string output = "text";
  std::uint32_t nodes = 1000;
  std::size_t pods = 10'000, deployments = 100, clients = 64;
  std::string image = "docker.io/library/app:1";
  std::string data_root;
  bool bare = false; ///< pods themselves instead of deployments
  int heartbeat_seconds = 0;
  double timeout_s = 300;
};

struct pods_options {
  server_options server;
  std::string output = "text";
  std::string name_space = "bench-pods";
  std::string image = "docker.io/library/troupe-sample:1";
  std::size_t count = 100, parallel = 1;
  double timeout_s = 60; ///< for one pod
  int grace_s = 1;
  bool keep = false;
};

struct idle_options {
  std::string output = "text";
  int pid = 0; ///< 0: that of the cluster in `data_dir`
  std::string data_dir;
  double seconds = 60;
};

struct startup_options {
  std::string output = "text";
  std::string runtime; ///< empty: embedded for root, else hollow
  std::string data_root;
  std::size_t runs = 10;
  bool sample = false;       ///< also until a deployment is ready and its service answers
  std::string image_archive; ///< with `sample`: what tools/sample/make-image made
};

/// Each of these runs one subcommand and returns its exit status.
[[nodiscard]] int run_api(const api_options& options);
[[nodiscard]] int run_etcd(const etcd_options& options);
[[nodiscard]] int run_hollow(const hollow_options& options);
[[nodiscard]] int run_pods(const pods_options& options);
[[nodiscard]] int run_idle(const idle_options& options);
[[nodiscard]] int run_startup(const startup_options& options);

/// Prints the report, unless it has no sections.
void print_report(const report& out, const std::string& output);
/// Runs `clean_up` unless --keep is set, prints the report and any errors, and returns the exit status.
[[nodiscard]] int finish(const load_options& options, const report& out, const error_or<>& measured,
                         const std::function<error_or<>()>& clean_up);

[[nodiscard]] inline double in_seconds(std::chrono::duration<double> time) { return time.count(); }
[[nodiscard]] inline std::chrono::milliseconds from_seconds(double seconds) {
  return std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000));
}

} // namespace troupe::tools::bench
