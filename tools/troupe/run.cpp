#include "tools/troupe/run.hpp"
#include "actors/diagnostics/component.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/runtime/component.hpp"
#include "actors/store/component.hpp"
#include "net/process/process.hpp"
#include "policies/cluster/join/dual_stack.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "storage/engine/disk_reserve.hpp"
#include "tools/image/image.hpp"
#include "tools/options/shell_word.hpp"
#include "tools/troupe/admin_kubeconfig.hpp"
#include "tools/troupe/background.hpp"
#include "tools/troupe/data_directory.hpp"
#include "tools/troupe/discovery.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/key_watch.hpp"
#include "tools/troupe/late_network.hpp"
#include "tools/troupe/machine.hpp"
#include "tools/troupe/node_join.hpp"
#include "tools/troupe/node_network.hpp"
#include "tools/troupe/node_placement.hpp"
#include "tools/troupe/process.hpp"
#include "tools/troupe/process_problems.hpp"
#include "tools/troupe/removal.hpp"
#include "tools/troupe/resident.hpp"
#include "tools/troupe/restart.hpp"
#include "tools/troupe/saved_state.hpp"
#include "tools/troupe/servers.hpp"
#include "tools/upgrade/agent.hpp"
#include <atomic>
#include <csignal>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

using actors::cluster::cluster_config;

bool serves_api(const cluster_config& c) { return c.components().has(policies::cluster::component::apiserver); }

bool host_is_stopping() {
  std::error_code error;
  if (!std::filesystem::exists("/run/systemd/system", error)) return false;
  return net::process::run({.argv = {"systemctl", "is-system-running"}}).out.starts_with("stopping");
}

std::string local_api_url(const cluster_config& c) {
  return "https://" + text::join_host_port(local_address(c.api_listener().address), c.api_port);
}

/// Catches shell syntax that would otherwise create a directory with an odd name. Existing paths are always accepted.
std::string path_flag_error(const start_settings& s) {
  std::error_code error;
  for (const auto& [flag, path] : {std::pair{"--data-dir", s.cluster.data_dir}, {"--kubeconfig", s.kubeconfig}})
    if (path.starts_with('~') && !std::filesystem::exists(path, error))
      return fmt::format("{}: the ~ in {} was not expanded by a shell; use an absolute path", flag, path);
  if (s.kubeconfig.find(":/") != std::string::npos && !std::filesystem::exists(s.kubeconfig, error))
    return fmt::format("--kubeconfig: {} is a list of files; choose one of them", s.kubeconfig);
  return {};
}

std::string ready_text(const cluster_config& c, const std::string& kubeconfig, const merged_context& context,
                       double seconds) {
  auto headline = c.founder ? fmt::format("Cluster ready in {:.2f} s", seconds)
                            : fmt::format("Node {} ready in {:.2f} s", c.node_name, seconds);
  auto stop = fmt::format("{}Stop it with: troupe down --data-dir {}", placement_lines(c), shell_word(c.data_dir));
  if (!serves_api(c)) return fmt::format("{}\n\n{}", headline, stop);
  std::string etcd;
  if (!c.etcd_url.empty())
    etcd = fmt::format("  etcdctl --endpoints {0} --cacert {1}/ca.crt --cert {1}/admin.crt --key {1}/admin.key member "
                       "list\n", c.etcd_url, shell_word(c.data_dir + "/pki"));
  return fmt::format("{}: {}\n\n  export KUBECONFIG={}\n  kubectl{} get nodes\n{}\n"
                     "If kubectl is not installed, use 'troupe kubectl'.\n{}",
                     headline, local_api_url(c), shell_word(kubeconfig),
                     context.is_current ? "" : " --context " + context.name, etcd, stop);
}

tl::expected<merged_context, std::string> publish_admin_access(const cluster_config& c, const start_settings& s,
                                                               const pki& keys) {
  if (!serves_api(c)) return merged_context{};
  return write_kubeconfigs(
      c.data_dir, s.kubeconfig,
      {c.cluster_id, local_api_url(c), keys.authority_pem, keys.admin.certificate_pem, keys.admin.key.private_pem(),
       c.api_listener().vip.empty() ? "" : "https://" + text::join_host_port(c.api_listener().vip, c.api_port)});
}

/// Call this after the first kubeconfigs are written, so that they cannot overwrite renewed ones.
void keep_admin_access_valid(cluster_process& cluster, const start_settings& s, const pki& keys) {
  if (!serves_api(cluster.config())) return;
  cluster.renew_admin_certificate(keys, [c = cluster.config(), s, keys](const net::certificates::credential& fresh) {
    auto renewed = keys;
    renewed.admin = fresh;
    return publish_admin_access(c, s, renewed).map([](const merged_context&) {});
  });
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

std::string failure_text(const cluster_process& cluster, const char* otherwise) {
  const auto current = check_store_is_current(cluster.config());
  return current ? otherwise : current.error();
}

bool is_stop_signal(int number) { return number == SIGINT || number == SIGTERM || number == SIGHUP; }

int stop_on_signal(cluster_process& cluster) {
  const bool with_host = host_is_stopping();
  fmt::print(stderr, "troupe: {}\n",
             with_host ? "the host is shutting down; stopping containers too"
                       : "stopping; containers keep running until you run 'troupe down'");
  const auto config = cluster.config();
  cluster.stop();
  // Otherwise systemd would wait 90 seconds for containers that ignore their stop signal.
  if (with_host && actors::runtime::runs_containers(config)) actors::runtime::end_containers(config);
  return 0;
}

/// The events after which a running node restarts itself.
struct restart_triggers {
  late_network network;
  placement_watch placement;
  key_watch keys;
  roster_check roster;
  state_monitor state;
  restarter process;

  bool can_start_again(const actors::health::reporter& problems) {
    const auto lost = state.lost_part();
    state_lost.set(problems, {}, lost);
    return roster.passes(problems) && lost.empty();
  }

  /// If a restart is due, this returns only after a failure, with the exit status.
  std::optional<int> restart_if_due(cluster_process& cluster, bool serving, int ready_fd) {
    report_obstacles(cluster.problems(), placement.obstacle(), keys.obstacle());
    if (serving && !can_start_again(cluster.problems())) return std::nullopt;
    if (placement.restart_due(cluster.must_restart())) spdlog::info("troupe: restarting why=\"the placement changed\"");
    else if (keys.restart_due(serving)) spdlog::info("troupe: restarting why=\"the cluster's keys changed\"");
    else if (serving && network.came()) spdlog::info("troupe: network_came");
    else if (upgrade::restart_requested()) spdlog::info("troupe: restarting why=\"troupe upgrade\"");
    else return std::nullopt;
    cluster.stop();
    upgrade::prepare_restart();
    return process.restart(ready_fd);
  }
};

int serve(cluster_process& cluster, restart_triggers& triggers, const sigset_t& signals,
          storage::engine::disk_reserve& reserve) {
  constexpr int seconds_to_rest = 10; // After the start: components have what they need by then.
  constexpr int seconds_between_releases = 60;
  auto disk = storage::engine::disk_level::ample;
  for (int second = 0;; ++second) {
    if (const auto level = reserve.refresh(); level != std::exchange(disk, level))
      report_disk_level(cluster.problems(), level);
    disk_reserve_missing.set(cluster.problems(), {}, reserve.error());
    timespec limit{1, 0};
    int s = sigtimedwait(&signals, nullptr, &limit);
    if (is_stop_signal(s)) return stop_on_signal(cluster);
    if (second == seconds_to_rest || second % seconds_between_releases == 0) release_free_memory();
    if (cluster.failed())
      return complain(failure_text(cluster, "an essential component failed repeatedly; see the log above"));
    if (cluster.removed()) return leave(cluster);
    if (const auto status = triggers.restart_if_due(cluster, true, -1)) return *status;
  }
}

/// What a start waits for, from the first call until the node can run pods.
class start_progress {
public:
  using clock = std::chrono::steady_clock;

  /// `api_ready` says whether the API server responds. Returns whether the start is complete.
  bool update(const cluster_process& cluster, bool api_ready) {
    // Registration normally takes milliseconds, but a loaded machine must not produce a warning.
    constexpr auto registration_time = std::chrono::seconds(10);
    if (!api_ready) {
      missing = cluster.awaited();
      waited = clock::now() - began_;
      return false;
    }
    if (!std::exchange(api_was_ready_, true)) {
      began_ = clock::now();
      poll_interval = std::chrono::milliseconds(1);
    }
    poll_interval = std::min(poll_interval * 2, std::chrono::milliseconds(250));
    node = cluster.readiness();
    missing = fmt::format("node {} to become Ready ({})", cluster.config().node_name, node.problem);
    waited = clock::now() - began_ - (node.is_starting ? registration_time : std::chrono::seconds(0));
    return node.problem.empty();
  }

  std::string missing; ///< empty if the start is only slow
  clock::duration waited{};
  std::chrono::milliseconds poll_interval{999};
  node_readiness node;

private:
  clock::time_point began_ = clock::now();
  bool api_was_ready_ = false;
};

/// Neither the user nor the boot waits for a control plane that may stay unreachable for days.
void report_offline(const cluster_config& c, starter& to, service_manager& manager) {
  const auto headline =
      fmt::format("the control plane is unreachable, so node {} is running from its saved state", c.node_name);
  complain(headline);
  manager.ready(headline);
  to.later(fmt::format("{}\nIt keeps trying to connect. Its log is {}/troupe.log\n"
                       "Stop it with: troupe down --data-dir {}",
                       headline, c.data_dir, shell_word(c.data_dir)));
}

/// Returns the node's warnings once it is ready, or else the exit status. Resets `s.ready_fd` when the foreground
/// process stops waiting.
tl::expected<std::vector<std::string>, int> wait_until_ready(cluster_process& cluster, const std::atomic<bool>& ready,
                                                             const sigset_t& signals, restart_triggers& triggers,
                                                             start_settings& s, service_manager& manager) {
  patience reporter;
  starter to(s.ready_fd);
  bool offline = false;
  for (start_progress progress;;) {
    const timespec limit{0, std::chrono::nanoseconds(progress.poll_interval).count()};
    int got = sigtimedwait(&signals, nullptr, &limit);
    // A node may serve the API for a long time without being Ready. Stopping it is then not a failure.
    const bool serving = ready || cluster.started_offline();
    if (serving && is_stop_signal(got)) {
      to.failed(stopped_early);
      return tl::make_unexpected(stop_on_signal(cluster));
    }
    if (got == SIGINT || got == SIGTERM) return tl::make_unexpected(fail(s, stopped_early));
    if (cluster.failed())
      return tl::make_unexpected(fail(s, failure_text(cluster, "a component failed during startup; see the log")));
    if (cluster.removed()) {
      to.failed(removed_text(cluster.config().data_dir));
      return tl::make_unexpected(leave(cluster));
    }
    if (progress.update(cluster, ready)) return std::move(progress.node.warnings);
    if (serving && !ready && !std::exchange(offline, true)) report_offline(cluster.config(), to, manager);
    reporter.look(progress.waited, progress.missing, to, cluster.config().data_dir);
    // The boot must continue, because the node may be waiting for a service that starts after this one.
    if (!offline && !progress.missing.empty() && patience::is_over(progress.waited))
      manager.ready("waiting for " + progress.missing);
    if (!to.listens()) s.ready_fd = -1;
    if (const auto status = triggers.restart_if_due(cluster, serving && !to.listens(), s.ready_fd))
      return tl::make_unexpected(*status);
  }
}

/// Returns the configuration with the placement that the cluster has assigned, or else the exit status.
tl::expected<cluster_config, int> check_in_and_adopt(const start_settings& s, cluster_config saved) {
  saved.disabled = s.disabled.value_or(saved.disabled);
  if (const auto chosen = choose_node_addresses(saved, s.cluster); !chosen)
    return tl::make_unexpected(fail(s, chosen.error()));
  // During the change to dual-stack, only some API servers know the CIDRs that the flags must match.
  const bool converts = policies::joining::adds_family(settings_of(saved), requested_settings(s.cluster));
  const auto checked = converts ? check_in(saved, std::chrono::seconds(10), true) : check_in(saved);
  if (!checked && noted_removal(saved.data_dir)) {
    starter(s.ready_fd).failed(checked.error());
    return tl::make_unexpected(leave_cluster(saved));
  }
  auto config = checked.and_then([&](const auto& cluster) { return adopt_network(saved, cluster, s.cluster); })
                    .and_then([&] { return adopt_placement(saved); });
  if (!config) return tl::make_unexpected(fail(s, config.error()));
  // The flag was valid before a component moved away, and must not keep the others from starting.
  const bool can_serve_etcd = config->components().has_all(policies::cluster::trusted_components);
  auto& etcd_address = config->options.edit<actors::store::etcd_options>().listen;
  if (config->generation > 1 && !can_serve_etcd && !std::exchange(etcd_address, {}).empty())
    spdlog::warn("troupe: --etcd-listen is ignored, because it needs both store and apiserver on this host");
  if (auto why = etcd_refusal(*config); !why.empty()) return tl::make_unexpected(fail(s, why));
  return std::move(*config);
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

std::string start_error(const start_settings& s) {
  const auto& c = s.cluster;
  const auto& registries = c.options.get<actors::kubelet::kubelet_config>().pulls.registries;
  if (!registries.providers_dir.empty() && registries.providers_file.empty())
    return "--image-credential-provider-bin-dir requires --image-credential-provider-config";
  if (auto error = path_flag_error(s); !error.empty()) return error;
  if (actors::kubelet::standard_directory(c.data_dir).has_pods_of_another_node())
    return fmt::format("--data-dir: another node uses {} as its kubelet directory; choose another path", c.data_dir);
  if (!needs_root(c)) return {};
  if (geteuid() != 0 && c.worker)
    return "running containers needs root: use sudo, or try the API without containers: troupe up --runtime hollow";
  if (geteuid() != 0) return "the dns, proxy and ingress components need root: use sudo";
  const auto reserved = c.options.get<actors::kubelet::kubelet_options>().reserved();
  if (reserved == policies::node::reserved_resources{}) return {};
  const auto machine = actors::kubelet::machine_facts(c.data_dir);
  if (reserved.milli_cpu < machine.milli_cpu && reserved.memory_bytes < machine.memory_bytes) return {};
  return fmt::format("--system-reserved and --kube-reserved leave nothing for pods: they reserve {}m CPU and {} MiB of "
                     "memory, and this machine has {}m and {} MiB",
                     reserved.milli_cpu, reserved.memory_bytes >> 20, machine.milli_cpu, machine.memory_bytes >> 20);
}

std::string placement_lines(const cluster_config& c) {
  std::string out;
  if (!policies::joining::is_role_placement(c.components()))
    out = fmt::format("Components: {}\n", policies::joining::short_text(c.components()));
  if (const auto disabled = c.disabled | c.disabled_in_cluster; !disabled.empty())
    out += fmt::format("Disabled: {}\n", policies::cluster::to_text(disabled));
  return out;
}

void set_up_logging(const start_settings& s) {
  auto logger = spdlog::stderr_color_mt("troupe");
  spdlog::set_default_logger(logger);
  spdlog::set_level(spdlog::level::from_str(s.log_level));
  spdlog::flush_on(spdlog::level::warn);
}

int run_member(start_settings s, cluster_config saved, std::chrono::steady_clock::time_point began) {
  const restarter process;
  upgrade::start_agent(process, s.ready_fd);
  auto lock = data_dir_lock::take(saved.data_dir);
  if (!lock) return fail(s, lock.error());
  const auto adopted = check_in_and_adopt(s, std::move(saved));
  if (!adopted) return adopted.error();
  const auto& config = *adopted;
  auto secret = serves_api(config) ? discovery_keys(s) : std::nullopt;
  if (!secret) return fail(s, secret.error());
  forget_discovery_secret();
  const auto import_errors =
      actors::runtime::runs_containers(config) ? image::import_archives(config.data_dir) : std::vector<std::string>{};
  auto signals = block_signals();
  auto manager = service_manager::of_this_process();
  storage::engine::disk_reserve reserve(config.data_dir + "/store");
  if (const auto intact = check_saved_shards(config); !intact) return fail(s, intact.error());
  if (auto closed = close_directories(config); !closed)
    spdlog::warn("troupe: left_open_to_others why=\"{}\"", closed.error());
  auto keys = open_pki(config);
  if (!keys) return fail(s, keys.error());
  std::atomic<bool> ready{false};
  auto main_thread = pthread_self();
  const bool allow_chaos = config.options.get<actors::diagnostics::diagnostics_options>().allow_chaos;
  auto seams = allow_chaos ? std::make_shared<actors::chaos::seams>() : nullptr;
  auto cluster = cluster_process::start(config, *keys, [&ready, main_thread] {
    ready = true;
    pthread_kill(main_thread, SIGUSR1);
  }, *secret, seams);
  if (!cluster) return fail(s, cluster.error());
  auto& running = (*cluster)->config();
  if (auto written = save_instance(running); !written) return fail(s, written.error()); // Ports are known now.
  auto kubeconfig = s.kubeconfig.empty() ? config.data_dir + "/kubeconfig" : s.kubeconfig;
  const auto context = publish_admin_access(running, s, *keys);
  if (!context) return fail(s, context.error());
  keep_admin_access_valid(**cluster, s, *keys);
  restart_triggers triggers{late_network(s, config), placement_watch(running), key_watch(running, keys->version),
                            roster_check(running.data_dir), state_monitor(running), process};
  const auto warnings = wait_until_ready(**cluster, ready, signals, triggers, s, manager);
  if (!warnings) return warnings.error();
  std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  auto text = ready_text(running, kubeconfig, *context, took.count());
  for (const auto& list : {import_errors, *warnings})
    for (const auto& warning : list) text += "\nWarning: " + warning;
  if (starter to(s.ready_fd); to.listens()) {
    to.ready(text);
  } else {
    fmt::print("{}\n", text);
    std::fflush(stdout);
  }
  manager.ready("ready");
  upgrade::note_node_ready();
  return serve(**cluster, triggers, signals, reserve);
}

} // namespace troupe::tools
