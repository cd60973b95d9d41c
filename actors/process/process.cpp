#include "actors/process/process.hpp"
#include "actors/apiserver/settings.hpp"
#include "actors/backup/interface/cluster_backups.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/join/registrar.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/config_check.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/lifecycle.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/cluster/link/wire_types.hpp"
#include "actors/diagnostics/chaos/chaos.hpp"
#include "actors/diagnostics/chaos/means.hpp"
#include "actors/diagnostics/component.hpp"
#include "actors/diagnostics/inspector/flight_recorder.hpp"
#include "actors/diagnostics/inspector/trace_exporter.hpp"
#include "actors/diagnostics/inspector/window.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/process_number.hpp"
#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/framework/metrics/process.hpp"
#include "actors/metrics/load.hpp"
#include "actors/process/access_providers.hpp"
#include "actors/process/actor_queries.hpp"
#include "actors/process/api_vip.hpp"
#include "actors/process/audit_log.hpp"
#include "actors/process/data_directory.hpp"
#include "actors/process/data_disk.hpp"
#include "actors/process/listeners.hpp"
#include "actors/process/local_capacity.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/maintenance.hpp"
#include "actors/process/process_steps.hpp"
#include "actors/process/saved_store.hpp"
#include "actors/process/servers.hpp"
#include "actors/process/systemd.hpp"
#include "actors/process/upgrade_agent.hpp"
#include "actors/process/version.hpp"
#include "actors/runtime/component.hpp"
#include "actors/store/interface/stores.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/random.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/health/problems/kubelet_port_closed.hpp"
#include <algorithm>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <cstdlib>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <thread>

namespace troupe::actors::cluster {

/// Everything that is opened before the actor system starts, so that invalid settings fail the start. Only the main
/// thread uses it. Each actor gets copies of the shared parts that it needs.
struct process_resources {
  cluster_config config;
  process_options options;
  environment_ptr env = environment::production();
  store::replica_host replicas; ///< Has no storages without the store
  std::shared_ptr<store::sync_board> syncs = std::make_shared<store::sync_board>();
  std::shared_ptr<node_listeners> listeners = std::make_shared<node_listeners>();
  std::shared_ptr<capacity::capacity_probe> machine_capacity;
  std::shared_ptr<chaos::seams> seams; ///< Null without --allow-chaos
  audit_log audit;
  std::shared_ptr<const policies::authentication::providers> providers;
  std::shared_ptr<link::channels> channels = std::make_shared<link::channels>();
  std::shared_ptr<node_keys> loaded;
  maintenance_maker maintenance;
  merged_context admin_context;
  std::shared_ptr<inspector::flight_recorder> flight; ///< Null without a data directory
  // Actors report these to the main thread.
  reloadable<std::string> damage; ///< Of a replica that no other node can repair
  reloadable<bool> started_offline;
  std::shared_ptr<actor_slot> vip_speaker = std::make_shared<actor_slot>();
};

namespace {

using policies::inspection::sync_metrics;

struct system_config : caf::actor_system_config {
  system_config() {
    use_handover_scheduler(*this, std::max(2U, std::thread::hardware_concurrency()));
    link::configure(*this);
  }
};

void check_etcd_listener(cluster_config& config) {
  auto& address = config.options.edit<store::etcd_options>().listen;
  if (ignores_etcd_flag(config) && !std::exchange(address, {}).empty())
    spdlog::warn("troupe: --etcd-listen is ignored, because it needs both store and apiserver on this host");
  unwrap(check_etcd_flag(config));
}

store::store_config sized_store_settings(const process_resources& r) {
  auto settings = store::sized_for(store_settings_of(r.config), r.env->memory()->limit());
  settings.syncs = r.syncs;
  settings.channels = r.channels;
  return settings;
}

store::replica_host open_replicas(const process_resources& r) {
  const auto inject_faults = [faults = r.seams](store::shard_files& files) {
    if (faults && files.shard == 0) files.log = storage::log::ailing(std::move(files.log), faults->disk);
  };
  const auto stop = [damage = r.damage, control = r.options.control](const std::string& found) {
    damage.set(found);
    control->wake();
  };
  return {open_saved_store(r.config, sized_store_settings(r), inject_faults), store_peers(r.config, local_disk()),
          stop};
}

/// Validates the settings and loads their files. `troupe restart` also runs this, while the node is still running.
void load_configured_inputs(process_resources& r, bool is_node_running) {
  auto& config = r.config;
  if (config.runs(component::apiserver)) {
    r.audit = unwrap(open_audit_log(config, r.env));
    r.providers =
        unwrap(read_access_providers(config.options.get<apiserver::access_options>(), r.options.read_webhook));
    auto& server = config.options.edit<apiserver::server_context>();
    server.admission_manifests = unwrap(apiserver::read_admission_manifests(server.admission_config_file));
    unwrap(check_api_vip(config, is_node_running));
  }
  r.maintenance = prepare_maintenance(config, r.loaded);
}

/// Validates the settings, then opens the store, and then the ports.
void open_resources(process_resources& r, const pki& keys) {
  auto& config = r.config;
  config.version = program_version();
  if (config.options.get<diagnostics::diagnostics_options>().allow_chaos) {
    r.seams = std::make_shared<chaos::seams>();
    r.env = chaos::with_wrong_clock(r.env, r.seams);
  }
  r.machine_capacity = local_capacity_probe(config.data_dir);
  capacity::initialize_budget(*r.env->memory(), config.options.get<capacity::capacity_options>(), *r.machine_capacity);
  r.loaded = std::make_shared<node_keys>(keys, config, r.env, std::bind_front(&node_listeners::use_keys, r.listeners));
  load_configured_inputs(r, /*is_node_running=*/false);
  if (config.runs(component::store)) r.replicas = open_replicas(r);
  end_initialization(config.data_dir, local_host());
  r.listeners->open(config, keys, r.options, *r.env->memory());
  if (r.options.reserve == nullptr) return;
  if (const auto closed = close_directories(config); !closed)
    spdlog::warn("troupe: left_open_to_others why=\"{}\"", closed.error());
  unwrap(save_instance(config, local_host())); // The ports are known.
  if (r.listeners->api_server) r.admin_context = unwrap(r.listeners->publish_admin_access(keys));
}

api_server_parts api_parts_of(const process_resources& r, const directory::directory_actor& directory) {
  const auto& config = r.config;
  const auto removed = std::make_shared<apiserver::removed_nodes>();
  constexpr std::uint32_t seats_of_a_server = 600; // As many as kube-apiserver has.
  const auto& listener = config.api_listener();
  auto context = std::make_shared<apiserver::server_context>(config.options.get<apiserver::server_context>());
  context->profile = config.options.get<policies::hardening>();
  context->env = r.env;
  context->description = std::make_shared<policies::schema::description>(
      text::join_host_port(listener.vip.empty() ? config.node_ip : listener.vip, config.api_port));
  if (auto network = policies::strategy::service_network::parse(config.service_cidr))
    context->services.cidrs = network->cidrs;
  r.loaded->provide_to(*context);
  context->version_document = version_document();
  context->metrics = [server = r.listeners->api_server.get(), syncs = r.syncs, audit = r.audit] {
    return build_info() + metrics_text(*server) + sync_metrics(syncs->all()) + metrics_of(audit) +
           metrics::instruments::instance().page() + metrics::process_page();
  };
  context->removed = removed;
  context->audit = r.audit.journal;
  context->seats = static_cast<int>(seats_of_a_server / std::clamp(listener.workers, 1U, seats_of_a_server));
  context->providers = r.providers;
  context->workers = static_cast<int>(std::max(listener.workers, 1U));
  context->faults = r.seams ? r.seams->api : nullptr;
  auto settings = registrar_config_of(config, *r.loaded);
  settings.removed = removed;
  const auto& discovery = r.options.discovery;
  settings.discovery_token_id = discovery ? discovery->token_id : std::string();
  const auto registrar = supervisor::child_of("registrar", join::registrar, r.env, directory, settings,
                                              net::certificates::system_random());
  api_server_parts parts{context, r.listeners->api_entrance, {}, registrar.make};
  if (!context->traces.endpoint.empty())
    parts.make_exporter = [context, directory, id = config.node_id](caf::event_based_actor* parent) {
      return inspector::spawn_trace_exporter(*parent, context->env, directory, id, context->traces);
    };
  r.loaded->provide_to(parts);
  return parts;
}

void add_lifecycle(child_list& children, const process_resources& r, const directory::directory_actor& directory) {
  const auto& options = r.options;
  const running_node node{{local_host()}, options.control,          r.config,
                          options.flags,  r.loaded->get()->version, directory};
  const auto add_steps = [reserve = options.reserve, lock = options.lock](std::vector<named_step>& steps) {
    add_process_steps(steps, *reserve);
    if (lock != nullptr) steps.push_back({"access_repair", access_repair_step(*lock)});
  };
  const lifecycle_parts parts{r.env, std::make_shared<running_node>(node), add_steps};
  children.insert(children.begin(), links_child(parts, r.listeners->transport, r.channels));
  parts.node->loaded = r.loaded;
  add_children(children, certificate_children(r.env, directory, r.listeners, r.loaded, options.control));
  if (options.reserve == nullptr) return;
  add_children(children, lifecycle_children(parts));
  if (!announces_vip(r.config)) return;
  const auto speaker = [slot = r.vip_speaker, env = r.env, directory,
                        config = r.config](caf::event_based_actor* parent) {
    return slot->set(announce_api_vip(parent->system(), env, directory, config));
  };
  // `stop` ends it ahead of the supervisor, which must not restart it then.
  children.push_back({"vip_speaker", speaker, {.rule = policies::supervision::restart_rule::on_failure}});
}

/// Lists the children in the order of their start. They stop in reverse order.
supervisor::supervisor_config root_supervisor_of(const process_resources& r,
                                                 const directory::directory_actor& directory) {
  const auto& config = r.config;
  const auto& env = r.env;
  const auto& ports = *r.listeners;
  const auto recorder = std::make_shared<events::recorder_actor>();
  host_parts parts{{env, directory, recorder}, r.loaded->authority_pem(), {r.replicas, sized_store_settings(r)}};
  if (ports.api_server) parts.api = api_parts_of(r, directory);
  parts.traffic = [env = env, directory = directory](const cluster_config& now) {
    return traffic_children(now, env, directory);
  };
  parts.ready = r.options.ready;
  if (r.options.lock != nullptr) parts.data_disk = [path = config.data_dir] { return probe_data_disk(path); };
  parts.machine_capacity = r.machine_capacity;
  parts.restart = [control = r.options.control](const node_list&) { control->set_reassigned(); };
  parts.offline = {kubelet::state_file_in(config.data_dir), [offline = r.started_offline] { offline.set(true); }};
  supervisor::supervisor_config top{"cluster", assemble(config, std::move(parts))};
  // In front, so that it ends last.
  if (r.audit.journal) top.children.insert(top.children.begin(), audit_writer(r.audit, env));
  auto inspection = config.options.get<inspector::inspector_config>();
  inspection.recorder = recorder;
  inspection.direct = ports.debug_endpoint;
  inspection.syncs = r.syncs;
  inspection.flight = r.flight;
  inspection.read_load = metrics::read_load;
  inspection.upgrade = handle_upgrade_request;
  add_children(top.children, diagnostics::make_children(config, env, directory, inspection, r.seams));
  if (ports.kubelet_server) top.children.push_back(kubelet_port_child(config, env, directory, ports.kubelet_entrance));
  if (r.maintenance) std::ranges::move(r.maintenance(env, directory), std::back_inserter(top.children));
  if (ports.etcd_server) top.children.push_back(etcd_pool(config, env, directory, ports.etcd_entrance));
  if (ports.api_server && r.options.discovery)
    top.children.push_back(beacon_of(config, env, directory, r.options.discovery.value(), r.loaded->authority_pem()));
  add_lifecycle(top.children, r, directory);
  return top;
}

} // namespace

std::string local_api_url(const cluster_config& c) {
  return "https://" + text::join_host_port(local_address(c.api_listener().address), c.api_port);
}

error_or<> check_configured_inputs(cluster_config config, process_options options) try {
  process_resources r;
  r.config = std::move(config);
  r.options = std::move(options);
  load_configured_inputs(r, /*is_node_running=*/true);
  return {};
} catch (const command_error& error) {
  return failure(error.what());
}

error_or<std::unique_ptr<cluster_process>> cluster_process::start(prepared_node node, process_options options) try {
  return std::unique_ptr<cluster_process>(new cluster_process(std::move(node), std::move(options)));
} catch (const command_error& error) {
  return failure(error.what());
}

cluster_process::cluster_process(prepared_node node, process_options options)
    : system_config_(std::make_unique<system_config>()), resources_(std::make_unique<process_resources>()) {
  auto& r = *resources_;
  r.config = std::move(node.config);
  r.options = std::move(options);
  unwrap(verify_process_number(*system_config_));
  check_etcd_listener(r.config);
  const auto hang_timeout = unwrap(watchdog_timeout());
  open_resources(r, node.keys);

  system_ = std::make_unique<caf::actor_system>(*system_config_);
  main_thread_ = std::make_unique<caf::scoped_actor>(*system_, /*hide=*/true);
  problems_ = health::reporter(**main_thread_);
  if (!r.listeners->kubelet_server && runtime::runs_containers(r.config))
    problems_.raise(health::kubelet_port_closed, "nodes/" + r.config.node_name, "cannot open the kubelet's HTTPS port");
  if (!r.config.data_dir.empty()) {
    const inspector::flight_recorder::options recording{r.config.node_name, r.config.data_dir, r.config.version, r.env,
                                                        problems_};
    r.flight = std::make_shared<inspector::flight_recorder>(*system_, recording);
    stall_monitor_.emplace(*system_, r.flight);
  }
  directory_ = system_->spawn(directory::directory);
  root_ = system_->spawn(supervisor::supervisor, root_supervisor_of(r, directory_));
  const auto& control = r.options.control;
  const auto exited = std::make_shared<std::promise<std::string>>();
  root_exited_ = exited->get_future();
  root_->attach_functor([exited, control](const caf::error& reason) {
    exited->set_value(reason ? text_of(reason) : std::string());
    control->wake();
  });

  if (r.options.notify_socket.empty() || hang_timeout.count() == 0) return;
  const auto send = std::bind_front(notify_systemd, r.options.notify_socket);
  watchdog_.emplace(*system_,
                    systemd_watchdog::options{hang_timeout, send, [control] { return !control->is_serving(); }});
}

cluster_process::~cluster_process() { stop(); }

const cluster_config& cluster_process::config() const noexcept { return resources_->config; }
const merged_context& cluster_process::admin_context() const noexcept { return resources_->admin_context; }
bool cluster_process::failed() const {
  return root_exited_.wait_for(std::chrono::seconds(0)) == std::future_status::ready ||
         !resources_->damage.get().empty();
}
std::string cluster_process::failure_text(const std::string& summary) const {
  if (const auto damage = resources_->damage.get(); !damage.empty())
    return lost_state_text(config(), damage, local_host());
  const auto cause = failed() ? root_exited_.get() : std::string();
  return cause.empty() ? summary : fmt::format("{}: {}", summary, cause);
}
bool cluster_process::started_offline() const { return resources_->started_offline.get(); }
std::string cluster_process::awaited() const {
  return awaited_by(*system_, directory_, resources_->listeners->transport->minder(), config());
}
node_readiness cluster_process::readiness() const { return check_node_readiness(*system_, directory_, config()); }

void cluster_process::stop(const std::function<void()>& on_timeout) {
  if (!system_) return;
  auto& listeners = *resources_->listeners;
  watchdog_.reset();
  if (!failed()) resources_->env->fitness()->announce_stop();
  // Clients move to another API server before this one drains.
  if (const auto vip = resources_->vip_speaker->get()) caf::anon_send_exit(vip, caf::exit_reason::user_shutdown);
  if (resources_->replicas.storages) hand_over(*system_, directory_, resources_->config.node_id);
  listeners.drain();
  actors::notify(root_, stop_atom::value);
  // The supervisor ends its children in order; helpers with threads of their own go last.
  root_exited_.wait_for(std::chrono::seconds(10));
  stall_monitor_.reset();
  main_thread_.reset();
  caf::anon_send_exit(directory_, caf::exit_reason::user_shutdown);
  root_ = nullptr;
  directory_ = nullptr;
  listeners.release_actors();
  await_actor_exits(*system_, on_timeout);
  listeners.close();
  system_.reset();
}

} // namespace troupe::actors::cluster
