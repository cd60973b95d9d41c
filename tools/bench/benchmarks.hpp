#pragma once
#include "tools/bench/load_plan.hpp"
#include "tools/bench/report.hpp"
#include "tools/client/api_client.hpp"
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::tools::bench {

struct api_options {
  server_options server;
  std::string output = "text";
  std::string mode = "all";
  std::string name_space = "bench";
  std::size_t clients = 64, threads = 1, connections = 0;
  std::uint64_t count = 0;
  double duration_s = 0; ///< 0 with a count of 0: ten seconds
  std::size_t object_bytes = 400;
  std::size_t objects = 1000;   ///< that gets and lists are spread over
  std::size_t list_limit = 500; ///< objects a list asks for
  std::size_t watchers = 1000, writes = 100;
  bool http1 = false, keep = false;
  std::vector<int> pids; ///< server processes whose CPU time and memory are reported
};

/// `troupe bench api`: the exit status.
[[nodiscard]] int run_api(const api_options& options);

struct etcd_options {
  std::string endpoint = "127.0.0.1:2379";
  std::string ca, certificate, key; ///< files; a CA means TLS
  std::string output = "text";
  std::string mode = "all"; ///< put, get or watch
  std::size_t clients = 64, threads = 1, connections = 0;
  std::uint64_t count = 0;
  double duration_s = 0; ///< 0 with a count of 0: ten seconds
  std::size_t value_bytes = 256;
  std::uint64_t keys = 10'000; ///< that puts and gets go round
  std::size_t watchers = 100'000;
  bool serializable = false, keep = false;
  std::vector<int> pids; ///< server processes whose CPU time and memory are reported
};

/// `troupe bench etcd`: the exit status.
[[nodiscard]] int run_etcd(const etcd_options& options);

struct hollow_options {
  std::string output = "text";
  std::uint32_t nodes = 1000;
  std::size_t pods = 10'000, deployments = 100, clients = 64;
  std::string image = "docker.io/library/app:1";
  std::string data_root;
  bool bare = false; ///< pods themselves instead of deployments
  double timeout_s = 300;
};

/// `troupe bench hollow`: a cluster of its own with simulated nodes, filled with pods; the exit status.
[[nodiscard]] int run_hollow(const hollow_options& options);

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

/// `troupe bench pods`: pods created, ready, deleted; the exit status.
[[nodiscard]] int run_pods(const pods_options& options);

struct idle_options {
  std::string output = "text";
  int pid = 0; ///< 0: that of the cluster in `data_dir`
  std::string data_dir;
  double seconds = 60;
};

/// `troupe bench idle`: what a running program uses while nobody asks anything of it; the exit status.
[[nodiscard]] int run_idle(const idle_options& options);

struct startup_options {
  std::string output = "text";
  std::string runtime; ///< empty: embedded for root, else hollow
  std::string data_root;
  std::size_t runs = 10;
  bool sample = false;       ///< also until a deployment is ready and its service answers
  std::string image_archive; ///< with `sample`: what tools/sample/make-image made
};

/// `troupe bench startup`: how long a cluster of its own takes to start; the exit status.
[[nodiscard]] int run_startup(const startup_options& options);

/// A report that already says on which machine and by which program it was made, with warnings if its figures may not
/// count: a build without optimization, a busy machine.
[[nodiscard]] report open_report();

/// `run_name` of now and this process.
[[nodiscard]] std::string new_run_name();

/// Tells the user on standard error why there is no result; the exit status.
[[nodiscard]] int complain(const std::string& what);

} // namespace troupe::tools::bench
