#include "tools/troupe/run.hpp"
#include "actors/cluster/lifecycle/config_check.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/process_control.hpp"
#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/lifecycle/start.hpp"
#include "actors/diagnostics/inspector/node_logs.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/images/eviction_reserve.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/process/actor_queries.hpp"
#include "actors/process/admin_kubeconfig.hpp"
#include "actors/process/container_init.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/process.hpp"
#include "actors/process/restart.hpp"
#include "actors/process/upgrade_agent.hpp"
#include "actors/runtime/component.hpp"
#include "actors/runtime/program_settings.hpp"
#include "net/process/process.hpp"
#include "net/process/queued_log.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/cluster/member_health.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include "storage/engine/disk_reserve.hpp"
#include "tools/client/endpoint.hpp"
#include "tools/dashboard/site.hpp"
#include "tools/image/image.hpp"
#include "tools/troupe/background.hpp"
#include "tools/troupe/discovery.hpp"
#include "tools/troupe/node_command.hpp"
#include "tools/troupe/openrc.hpp"
#include <algorithm>
#include <atomic>
#include <csignal>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::tools {

using actors::cluster::cluster_process, actors::cluster::data_dir_lock, actors::cluster::load_instance,
    actors::cluster::local_host, actors::cluster::merged_context, actors::cluster::node_readiness,
    actors::cluster::note_node_ready, actors::cluster::noted_removal, actors::cluster::prepare_upgrade_restart,
    actors::cluster::process_control, actors::cluster::process_exit, actors::cluster::process_options,
    actors::cluster::removed_text, actors::cluster::restarter, actors::cluster::stopped_early;

namespace {

using actors::cluster::cluster_config;

bool serves_api(const cluster_config& c) { return c.components().has(policies::cluster::component::apiserver); }

bool host_is_stopping() {
  if (actors::cluster::runs_under_own_init() || openrc::is_shutting_down()) return true;
  std::error_code error;
  if (!std::filesystem::exists("/run/systemd/system", error)) return false;
  return net::process::run({.argv = {"systemctl", "is-system-running"}}).out.starts_with("stopping");
}

/// Catches shell syntax that would otherwise create a directory with an odd name. Existing paths are always accepted.
error_or<> check_path_flags(const start_settings& s) {
  std::error_code error;
  for (const auto& [flag, path] : {std::pair{"--data-dir", s.cluster.data_dir}, {"--kubeconfig", s.kubeconfig}})
    if (path.starts_with('~') && !std::filesystem::exists(path, error))
      return failure(fmt::format("{}: the ~ in {} was not expanded by a shell; use an absolute path", flag, path));
  if (s.kubeconfig.find(":/") != std::string::npos && !std::filesystem::exists(s.kubeconfig, error))
    return failure(fmt::format("--kubeconfig: {} is a list of files; choose one of them", s.kubeconfig));
  return {};
}

std::string ready_text(const cluster_config& c, const std::string& kubeconfig, const merged_context& context,
                       double seconds) {
  auto headline = c.founder ? fmt::format("Cluster ready in {:.2f} s", seconds)
                            : fmt::format("Node {} ready in {:.2f} s", c.node_name, seconds);
  auto stop =
      fmt::format("{}Stop it with: troupe down --data-dir {}", placement_lines(c), text::shell_word(c.data_dir));
  if (!serves_api(c)) return fmt::format("{}\n\n{}", headline, stop);
  std::string etcd;
  if (!c.etcd_url.empty())
    etcd = fmt::format("  etcdctl --endpoints {0} --cacert {1}/ca.crt --cert {1}/admin.crt --key {1}/admin.key member "
                       "list\n", c.etcd_url, text::shell_word(c.data_dir + "/pki"));
  return fmt::format("{}: {}\n\n  export KUBECONFIG={}\n  kubectl{} get nodes\n{}\n"
                     "If kubectl is not installed, use 'troupe kubectl'.\n{}",
                     headline, local_api_url(c), text::shell_word(kubeconfig),
                     context.is_current ? "" : " --context " + context.name, etcd, stop);
}

int leave(const cluster_config& config) {
  leave_cluster(config, local_host());
  complain(removed_text(config.data_dir));
  return status_removed;
}

/// The status keeps systemd from restarting the copy, which would take over as soon as the original restarts.
int exit_as_clone(const cluster_config& config, int ready_fd) {
  const auto error = policies::cluster::clone_error(config.node_name);
  starter(ready_fd).failed(error);
  complain(error);
  return status_removed;
}

error_or<policies::authentication::review_webhook> read_webhook(const std::string& file) {
  const auto server = resolve({.kubeconfig = file, .credential_plugins = false});
  if (!server) return failure(fmt::format("the webhook's kubeconfig {}", file), server.error());
  if (!server->tls) return failure(fmt::format("the server of {} must begin with https://", file));
  return policies::authentication::review_webhook{{.url = server->url(),
                                                   .authorities = server->ca_pem,
                                                   .unverified = !server->verify,
                                                   .certificate = server->certificate_pem,
                                                   .key = server->key_pem},
                                                  server->token, {}, {}, {}};
}

bool is_stop_signal(int number) { return number == SIGINT || number == SIGTERM || number == SIGHUP; }

int stop_on_signal(cluster_process& cluster) {
  const bool with_host = host_is_stopping();
  fmt::print(stderr, "troupe: {}\n",
             with_host ? "the host is shutting down; stopping containers too"
                       : "stopping; containers keep running until you run 'troupe down'");
  const auto config = cluster.config();
  cluster.stop();
  record_orderly_stop(config, local_host().disk());
  // Otherwise systemd would wait 90 seconds for containers that ignore their stop signal.
  if (with_host && actors::runtime::runs_containers(config)) actors::runtime::end_containers(config);
  return 0;
}

/// Listeners that were not stopped would otherwise keep their ports in the next process image.
void close_all_on_exec() {
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd"))
    if (const auto number = text::parse_integer<int>(entry.path().filename().native()); number > STDERR_FILENO)
      ::fcntl(*number, F_SETFD, FD_CLOEXEC);
}

/// Returns the path at which a package or install.sh puts a new version of the running binary.
std::string installed_binary_path() {
  std::error_code error;
  const auto running = std::filesystem::read_symlink("/proc/self/exe", error).string();
  return text::replace_all(text::replace_all(running, " (deleted)", ""), ".previous/bin/", "/bin/");
}

/// Carries out what the lifecycle actor requests of the process.
struct process_owner {
  restarter process;
  std::shared_ptr<process_control> control = std::make_shared<process_control>();
  std::string installed_binary = installed_binary_path();
  std::string next_binary = "/proc/self/exe";

  /// Also handles the signal of `troupe restart`, which switches to the installed binary as systemd would.
  int wait_for_signal(const sigset_t& signals, const timespec* timeout) {
    const int number = timeout != nullptr ? sigtimedwait(&signals, nullptr, timeout) : sigwaitinfo(&signals, nullptr);
    if (number != actors::cluster::restart_signal) return number;
    spdlog::info("troupe: restart_requested");
    if (::access(installed_binary.c_str(), X_OK) == 0) next_binary = installed_binary;
    control->request(process_exit::restart);
    return number;
  }

  /// Returns the exit status if the process must end. After a successful restart, it does not return.
  std::optional<int> exit_if_requested(cluster_process& cluster, int ready_fd) const {
    if (control->requested == process_exit::none) return std::nullopt;
    const auto restart = [&] {
      prepare_upgrade_restart();
      return process.restart(ready_fd, next_binary.c_str());
    };
    // A worker that is stuck in a mount or in the OCI runtime must not turn a restart into an outage.
    cluster.stop([&] {
      if (control->requested != process_exit::restart) return;
      close_all_on_exec();
      restart();
    });
    if (control->requested == process_exit::cloned) {
      local_host().remove_pods(cluster.config(), false);
      return exit_as_clone(cluster.config(), ready_fd);
    }
    if (control->requested == process_exit::removed) {
      starter(ready_fd).failed(removed_text(cluster.config().data_dir));
      return leave(cluster.config());
    }
    return restart();
  }

  /// Requests a restart with the previous settings if a component has failed during the trial of new ones.
  bool reverts_trial(cluster_process& cluster) const {
    cluster.stop();
    const auto& state = cluster.config().options.get<actors::cluster::host_settings_ptr>();
    if (!state || !state->copy.trial) return false;
    if (!revert_settings(cluster.config(), local_host(), "a component failed repeatedly")) return false;
    control->request(process_exit::restart);
    return true;
  }

  void set_serving() const { control->set_serving(); }
};

int serve(cluster_process& cluster, process_owner& owner, const sigset_t& signals) {
  for (;;) {
    if (cluster.failed() && !owner.reverts_trial(cluster))
      return complain(cluster.failure_text("an essential component failed repeatedly"));
    if (const auto status = owner.exit_if_requested(cluster, -1)) return *status;
    if (is_stop_signal(owner.wait_for_signal(signals, nullptr))) return stop_on_signal(cluster);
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
    if (!api_ready || withheld_components(cluster.config()).has(policies::cluster::component::apiserver)) {
      missing = api_ready ? "the cluster's settings; 'troupe status' shows the cause" : cluster.awaited();
      waited = clock::now() - began_;
      return false;
    }
    if (!std::exchange(api_was_ready_, true)) began_ = clock::now();
    // Polling lengthens the wait by at most an eighth.
    poll_interval = std::clamp(std::chrono::duration_cast<std::chrono::milliseconds>((clock::now() - began_) / 8),
                               std::chrono::milliseconds(2), std::chrono::milliseconds(250));
    node = cluster.readiness();
    missing = fmt::format("node {} to become Ready ({})", cluster.config().node_name, node.problem);
    waited = clock::now() - began_ - (node.is_starting ? registration_time : std::chrono::seconds(0));
    return node.problem.empty() && !awaits_controllers();
  }

  std::string missing; ///< empty if the start is only slow
  clock::duration waited{};
  std::chrono::milliseconds poll_interval{999};
  node_readiness node;

private:
  /// The wait is short, because a node must also start while the controllers are down.
  bool awaits_controllers() {
    if (node.pending.empty()) return false;
    missing = fmt::format("the controllers ({})", node.pending);
    waited = {};
    controllers_deadline_ = std::min(controllers_deadline_, clock::now() + std::chrono::seconds(5));
    if (clock::now() < controllers_deadline_) return true;
    node.warnings.push_back(node.pending);
    return false;
  }

  clock::time_point began_ = clock::now(), controllers_deadline_ = clock::time_point::max();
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
                       headline, c.data_dir, text::shell_word(c.data_dir)));
}

/// Returns the node's warnings once it is ready, or else the exit status. Resets `s.ready_fd` when the foreground
/// process stops waiting.
tl::expected<std::vector<std::string>, int> wait_until_ready(cluster_process& cluster, const std::atomic<bool>& ready,
                                                             const sigset_t& signals, process_owner& owner,
                                                             start_settings& s, service_manager& manager) {
  patience reporter;
  starter to(s.ready_fd);
  bool offline = false;
  for (start_progress progress;;) {
    const timespec limit{0, std::chrono::nanoseconds(progress.poll_interval).count()};
    int got = owner.wait_for_signal(signals, &limit);
    const bool serving = ready || cluster.started_offline();
    // A node may wait for a long time, for example for a quorum. Stopping it is not a failure.
    if (is_stop_signal(got) && (serving || got != SIGHUP)) {
      to.failed(stopped_early);
      return tl::make_unexpected(stop_on_signal(cluster));
    }
    if (cluster.failed() && !owner.reverts_trial(cluster))
      return tl::make_unexpected(fail(s, cluster.failure_text("a component failed during startup")));
    if (const auto status = owner.exit_if_requested(cluster, s.ready_fd)) return tl::make_unexpected(*status);
    if (progress.update(cluster, ready)) return std::move(progress.node.warnings);
    if (serving && !ready && !std::exchange(offline, true)) report_offline(cluster.config(), to, manager);
    reporter.look(progress.waited, progress.missing, to, cluster.config().data_dir);
    // The boot must continue, because the node may be waiting for a service that starts after this one.
    if (!offline && !progress.missing.empty() && patience::is_over(progress.waited))
      manager.ready("waiting for " + progress.missing);
    if (!to.listens()) s.ready_fd = -1;
    if (serving && !to.listens()) owner.set_serving();
  }
}

} // namespace

sigset_t block_signals(std::initializer_list<int> numbers) {
  sigset_t set;
  sigemptyset(&set);
  for (int s : numbers) sigaddset(&set, s);
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  signal(SIGPIPE, SIG_IGN);
  return set;
}

int complain(const std::string& what) {
  net::process::flush_process_log();
  fmt::print(stderr, "troupe: {}\n", text::escape_controls(what));
  return 1;
}

int fail(const start_settings& s, const std::string& why) {
  starter(s.ready_fd).failed(why);
  const int status = complain(why);
  return why == stopped_early ? 0 : status;
}

error_or<> check_can_start(const start_settings& s) {
  const auto& c = s.cluster;
  const auto& registries = c.options.get<actors::kubelet::kubelet_config>().pulls.registries;
  if (!registries.providers_dir.empty() && registries.providers_file.empty())
    return failure("--image-credential-provider-bin-dir requires --image-credential-provider-config");
  if (auto valid = check_path_flags(s); !valid) return valid;
  if (actors::kubelet::standard_directory(c.data_dir).has_pods_of_another_node())
    return failure(
        fmt::format("--data-dir: another node uses {} as its kubelet directory; choose another path", c.data_dir));
  if (!needs_root(c)) return {};
  if (geteuid() != 0 && c.worker)
    return failure(
        "running containers needs root: use sudo, or try the API without containers: troupe up --runtime hollow");
  if (geteuid() != 0) return failure("the dns, proxy and ingress components need root: use sudo");
  const auto reserved = c.options.get<actors::kubelet::kubelet_options>().reserved();
  if (reserved == policies::node::reserved_resources{}) return {};
  const auto machine = actors::kubelet::machine_facts(c.data_dir);
  if (reserved.milli_cpu < machine.milli_cpu && reserved.memory_bytes < machine.memory_bytes) return {};
  return failure(
      fmt::format("--system-reserved and --kube-reserved leave nothing for pods: they reserve {}m CPU and {} MiB of "
                  "memory, and this machine has {}m and {} MiB",
                  reserved.milli_cpu, reserved.memory_bytes >> 20, machine.milli_cpu, machine.memory_bytes >> 20));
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
  net::process::log_to_standard_error();
  actors::inspector::retain_process_log();
  spdlog::set_level(spdlog::level::from_str(s.log_level));
}

process_options process_options_of(const start_settings& s) {
  const auto pages = [](net::http::request& request, net::http::responder& to) {
    if (dashboard::serve(request, to)) return true;
    dashboard::take_socket_token(request);
    return false;
  };
  return {.read_webhook = read_webhook, .pages = pages, .flags = s.cluster, .kubeconfig = s.kubeconfig};
}

int turned_away(const start_settings& s, const std::string& why) {
  if (why == stopped_early) return fail(s, why);
  starter(s.ready_fd).failed(why);
  std::error_code error;
  const auto config = load_instance(std::filesystem::weakly_canonical(s.cluster.data_dir, error).string());
  if (!config || !noted_removal(config->data_dir)) return complain(why);
  const auto lock = data_dir_lock::take(config->data_dir); // A running process learns of its removal by itself.
  return lock ? leave(*config) : complain(why);
}

/// Reads this host's own secret before the start, so that it can seed the cluster's setting.
static error_or<> keep_discovery_secret(cluster_config& config) {
  if (!serves_api(config)) return {};
  return discovery_secret(config).map([&](const std::string& secret) {
    config.options.edit<actors::cluster::discovery_options>().given_secret = secret;
  });
}

int run_member(start_settings s, cluster_config saved, std::chrono::steady_clock::time_point began) {
  process_owner owner;
  actors::runtime::apply_program_settings(saved);
  start_upgrade_agent(owner.process, s.ready_fd);
  auto lock = data_dir_lock::take(saved.data_dir);
  if (!lock) return fail(s, lock.error().message());
  storage::engine::disk_reserve reserve(saved.data_dir + "/store");
  saved.disabled = s.disabled.value_or(saved.disabled);
  if (const auto kept = keep_discovery_secret(saved); !kept) return fail(s, kept.error().message());
  const auto node = run_blocking(prepare_start({local_host()}, saved, s.cluster));
  if (!node && node.error().code() == error_code::cloned) return exit_as_clone(saved, s.ready_fd);
  if (!node && noted_removal(saved.data_dir)) {
    starter(s.ready_fd).failed(node.error().message());
    return leave(saved);
  }
  if (!node) return fail(s, node.error().message());
  const auto& config = node->config;
  const auto secret = serves_api(config) ? discovery_secret(config) : error_or<std::string>();
  if (!secret) return fail(s, secret.error().message());
  forget_discovery_secret();
  if (actors::runtime::runs_containers(config))
    actors::kubelet::save_image_reserve(config.data_dir,
                                        config.options.get<actors::kubelet::kubelet_options>().eviction_hard);
  const auto import_errors =
      actors::runtime::runs_containers(config) ? image::import_archives(config.data_dir) : std::vector<std::string>{};
  auto signals = block_signals({SIGINT, SIGTERM, SIGHUP, SIGUSR1, actors::cluster::restart_signal});
  auto manager = service_manager::of_this_process();
  std::atomic<bool> ready{false};
  owner.control->wake = [main_thread = pthread_self()] { pthread_kill(main_thread, SIGUSR1); };
  auto options = process_options_of(s);
  options.ready = [&] {
    ready = true;
    owner.control->wake();
  };
  options.control = owner.control;
  options.reserve = &reserve;
  options.lock = &*lock;
  if (!secret->empty()) options.discovery = net::discovery::parse_secret(*secret).value();
  options.notify_socket = manager.socket_name();
  auto cluster = cluster_process::start(*node, std::move(options));
  if (!cluster && revert_settings(config, local_host(), cluster.error().message()))
    return owner.process.restart(s.ready_fd);
  if (!cluster) return fail(s, cluster.error().message());
  if (const auto noted = save_own_command(config.data_dir); !noted)
    spdlog::warn("troupe: start_command_not_saved error=\"{}\"", noted.error().message());
  auto kubeconfig = s.kubeconfig.empty() ? config.data_dir + "/kubeconfig" : s.kubeconfig;
  const auto warnings = wait_until_ready(**cluster, ready, signals, owner, s, manager);
  if (!warnings) return warnings.error();
  owner.set_serving();
  std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  auto text = ready_text((*cluster)->config(), kubeconfig, (*cluster)->admin_context(), took.count());
  for (const auto& list : {import_errors, *warnings, address_warnings(config, s.cluster, local_host())})
    for (const auto& warning : list) text += "\nWarning: " + warning;
  for (const auto& error : find_config_errors((*cluster)->config(), nullptr)) text += "\nWarning: " + error.message;
  net::process::flush_process_log();
  if (starter to(s.ready_fd); to.listens()) {
    to.ready(text);
  } else {
    fmt::print("{}\n", text);
    std::fflush(stdout);
  }
  manager.ready("ready");
  note_node_ready();
  return serve(**cluster, owner, signals);
}

} // namespace troupe::tools
