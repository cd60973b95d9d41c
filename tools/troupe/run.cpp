#include "tools/troupe/run.hpp"
#include "tools/troupe/background.hpp"
#include "tools/troupe/discovery.hpp"
#include "tools/troupe/etcd_api.hpp"
#include "tools/troupe/host_end.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/late_network.hpp"
#include "tools/troupe/permissions.hpp"
#include "tools/troupe/process.hpp"
#include "tools/troupe/removal.hpp"
#include "tools/troupe/resident.hpp"
#include "tools/troupe/service_manager.hpp"
#include <atomic>
#include <csignal>
#include <fmt/format.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

using actors::cluster::cluster_config;

std::string ready_text(const cluster_config& c, const std::string& kubeconfig, double seconds) {
  auto what = c.founder ? fmt::format("Cluster ready in {:.2f} s", seconds)
                             : fmt::format("Node {} ready in {:.2f} s", c.node_name, seconds);
  auto stop = fmt::format("Stop it with: troupe down --data-dir {}", c.data_dir);
  if (!c.control_plane) return fmt::format("{}\n\n{}", what, stop);
  std::string etcd;
  if (!c.etcd_url.empty())
    etcd = fmt::format("  etcdctl --endpoints {0} --cacert {1}/ca.crt --cert {1}/admin.crt --key {1}/admin.key member "
                       "list\n", c.etcd_url, c.data_dir + "/pki");
  return fmt::format("{}: https://127.0.0.1:{}\n\n  export KUBECONFIG={}\n  kubectl get nodes\n{}\n"
                     "Without a kubectl, write troupe kubectl.\n{}",
                     what, c.api_port, kubeconfig, etcd, stop);
}

sigset_t block_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (int s : {SIGINT, SIGTERM, SIGHUP, SIGUSR1}) sigaddset(&set, s);
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  signal(SIGPIPE, SIG_IGN);
  return set;
}

/// The cluster has said that this node is a member no more.
int leave(cluster_process& cluster) {
  auto config = cluster.config();
  cluster.stop();
  return leave_cluster(config);
}

int serve(cluster_process& cluster, const late_network& network, const sigset_t& signals) {
  constexpr int seconds_to_rest = 10; // After the start: components have what they need by then.
  constexpr int seconds_between_releases = 60, releases_between_sweeps = 5;
  for (int second = 0;; ++second) {
    timespec limit{1, 0};
    int s = sigtimedwait(&signals, nullptr, &limit);
    if (s == SIGINT || s == SIGTERM || s == SIGHUP) break;
    // What a burst of work has touched of the program goes again, too.
    if (second % (seconds_between_releases * releases_between_sweeps) == seconds_to_rest) release_start_memory();
    else if (second % seconds_between_releases == 0) release_free_memory();
    if (cluster.failed())
      return complain("a component that the cluster cannot do without failed for good; see the log above");
    if (cluster.removed()) return leave(cluster);
    if (network.came()) {
      cluster.stop();
      return network.start_again();
    }
  }
  if (host_is_stopping()) return end_with_host(cluster);
  fmt::print(stderr, "troupe: stopping; containers run on, 'troupe down' ends them\n");
  cluster.stop();
  return 0;
}

/// Until the node is ready; else the exit status. `s` loses its starter when that need not wait any longer.
std::optional<int> wait_until_ready(cluster_process& cluster, const std::atomic<bool>& ready, const sigset_t& signals,
                                    start_settings& s, service_manager& manager) {
  patience how;
  starter to(s.ready_fd);
  const auto began = std::chrono::steady_clock::now();
  while (!ready) {
    timespec limit{1, 0};
    int got = sigtimedwait(&signals, nullptr, &limit);
    if (got == SIGINT || got == SIGTERM) return fail(s, "stopped by a signal before the cluster was ready");
    if (cluster.failed()) return fail(s, "a component failed while the cluster was starting; see the log");
    if (cluster.removed()) {
      to.failed(removed_text(cluster.config().data_dir));
      return leave(cluster);
    }
    if (ready) break;
    auto waited = std::chrono::steady_clock::now() - began;
    auto missing = cluster.awaited();
    how.look(waited, missing, to, cluster.config().data_dir);
    // The boot goes on as well: services behind this one may be what the others need.
    if (!missing.empty() && patience::is_over(waited)) manager.ready("waits for " + missing);
    if (!to.listens()) s.ready_fd = -1;
  }
  return std::nullopt;
}

} // namespace

int complain(const std::string& what) {
  fmt::print(stderr, "troupe: {}\n", what);
  return 1;
}

int fail(const start_settings& s, const std::string& why) {
  starter(s.ready_fd).failed(why);
  return complain(why);
}

std::string missing_rights(const start_settings& s) {
  if (s.runtime == "hollow" || geteuid() == 0) return {};
  return "running containers needs root: use sudo, or try the API without containers: troupe up --runtime hollow";
}

void set_up_logging(const start_settings& s) {
  auto logger = spdlog::stderr_color_mt("troupe");
  spdlog::set_default_logger(logger);
  spdlog::set_level(spdlog::level::from_str(s.log_level));
  spdlog::flush_on(spdlog::level::warn);
}

int run_member(start_settings s, const cluster_config& config, std::chrono::steady_clock::time_point began) {
  if (auto why = etcd_refusal(config); !why.empty()) return fail(s, why);
  auto secret = config.control_plane ? discovery_keys(s) : std::nullopt;
  if (!secret) return fail(s, secret.error());
  const late_network network(s, config);
  forget_discovery_secret();
  auto signals = block_signals();
  auto manager = service_manager::of_this_process();
  auto lock = data_dir_lock::take(config.data_dir);
  if (!lock) return fail(s, lock.error());
  if (auto closed = close_directories(config); !closed)
    spdlog::warn("troupe: left_open_to_others why=\"{}\"", closed.error());
  auto keys = open_pki(config);
  if (!keys) return fail(s, keys.error());
  std::atomic<bool> ready{false};
  auto main_thread = pthread_self();
  auto seams = s.allow_chaos ? std::make_shared<actors::chaos::seams>() : nullptr;
  auto cluster = cluster_process::start(config, *keys, [&ready, main_thread] {
    ready = true;
    pthread_kill(main_thread, SIGUSR1);
  }, *secret, seams);
  if (!cluster) return fail(s, cluster.error());
  auto& running = (*cluster)->config();
  if (auto saved = save_instance(running); !saved) return fail(s, saved.error()); // Ports are known now.
  auto kubeconfig = s.kubeconfig.empty() ? config.data_dir + "/kubeconfig" : s.kubeconfig;
  if (running.control_plane) {
    auto url = fmt::format("https://127.0.0.1:{}", running.api_port);
    if (auto ok = write_kubeconfig(kubeconfig, url, "troupe", *keys); !ok) return fail(s, ok.error());
  }
  if (auto ended = wait_until_ready(**cluster, ready, signals, s, manager)) return *ended;
  std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  auto text = ready_text(running, kubeconfig, took.count());
  if (starter to(s.ready_fd); to.listens()) {
    to.ready(text);
  } else {
    fmt::print("{}\n", text);
    std::fflush(stdout);
  }
  manager.ready("ready");
  return serve(**cluster, network, signals);
}

} // namespace troupe::tools
