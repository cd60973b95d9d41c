#include "actors/cluster/process/process.hpp"
#include "actors/apiserver/settings_files.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/backup/round.hpp"
#include "actors/cluster/join/expiry_monitor.hpp"
#include "actors/cluster/join/registrar.hpp"
#include "actors/cluster/join/renewal.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/lifecycle.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/cluster/link/middleman.hpp"
#include "actors/cluster/process/access_providers.hpp"
#include "actors/cluster/process/access_repair.hpp"
#include "actors/cluster/process/actor_queries.hpp"
#include "actors/cluster/process/api_vip.hpp"
#include "actors/cluster/process/audit_log.hpp"
#include "actors/cluster/process/data_directory.hpp"
#include "actors/cluster/process/local_capacity.hpp"
#include "actors/cluster/process/local_host.hpp"
#include "actors/cluster/process/maintenance.hpp"
#include "actors/cluster/process/process_steps.hpp"
#include "actors/cluster/process/saved_store.hpp"
#include "actors/cluster/process/servers.hpp"
#include "actors/cluster/process/systemd.hpp"
#include "actors/cluster/process/upgrade_agent.hpp"
#include "actors/cluster/process/version.hpp"
#include "actors/diagnostics/chaos/chaos.hpp"
#include "actors/diagnostics/chaos/means.hpp"
#include "actors/diagnostics/component.hpp"
#include "actors/diagnostics/inspector/window.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/framework/metrics/process.hpp"
#include "actors/metrics/load.hpp"
#include "actors/runtime/component.hpp"
#include "actors/store/interface/stores.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/random.hpp"
#include "policies/framework/command_error.hpp"
#include <algorithm>
#include <atomic>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <cstdlib>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <thread>

namespace troupe::actors::cluster {

namespace {

using policies::inspection::sync_metrics;

using renewal_maker = std::function<join::renewal_config()>;

struct system_config : caf::actor_system_config {
  system_config() {
    use_handover_scheduler(*this, std::max(2U, std::thread::hardware_concurrency()));
    link::configure(*this);
  }
};

/// The flag was valid before a component moved away, and must not keep the others from starting.
void check_etcd_listener(cluster_config& config) {
  const bool can_serve = config.components().has_all(policies::cluster::trusted_components);
  auto& address = config.options.edit<store::etcd_options>().listen;
  if (config.generation > 1 && !can_serve && !std::exchange(address, {}).empty())
    spdlog::warn("troupe: --etcd-listen is ignored, because it needs both store and apiserver on this host");
  if (const auto error = etcd_refusal(config); !error.empty()) throw command_error(error);
}

bool drops_token_key(const pki& before, const pki& next) {
  const auto is_dropped = [&](const std::string& pem) {
    return !pem.empty() && pem != next.files.service_account_key && pem != next.ring.other_service_account_key;
  };
  return is_dropped(before.files.service_account_key) || is_dropped(before.ring.other_service_account_key);
}

} // namespace

std::string local_api_url(const cluster_config& c) {
  return "https://" + text::join_host_port(local_address(c.api_listener().address), c.api_port);
}

struct cluster_process::impl {
  cluster_config config;
  system_config system_settings;
  std::unique_ptr<caf::actor_system> system;
  std::optional<caf::scoped_actor> main_thread; ///< Owns `problems`
  health::reporter problems;
  environment_ptr env;
  store::replica_host replicas; ///< Has no storages without the store
  std::mutex damage_mutex;
  std::string damage; ///< Of a replica that no other node can repair
  std::shared_ptr<store::sync_board> syncs = std::make_shared<store::sync_board>();
  std::shared_ptr<apiserver::entrance> entry = std::make_shared<apiserver::entrance>();
  std::unique_ptr<net::http::server> server; ///< null without the API server
  std::shared_ptr<kubelet_port::entrance> kubelet_entrance = std::make_shared<kubelet_port::entrance>();
  std::unique_ptr<net::http::server> kubelet_server; ///< Null if the node runs no containers
  std::shared_ptr<capacity_probe> machine_capacity;
  std::shared_ptr<etcd::entrance> etcd_entrance = std::make_shared<etcd::entrance>();
  std::unique_ptr<net::etcd::server> etcd; ///< Null without --etcd-listen
  process_options options;
  merged_context admin_context;
  std::shared_ptr<chaos::seams> seams; ///< Null without --allow-chaos
  audit_log audit;
  std::shared_ptr<const policies::authentication::providers> providers;
  std::shared_ptr<link::transport> outside;
  std::shared_ptr<inspector::window> window;
  std::shared_ptr<link::channels> channels = std::make_shared<link::channels>();
  std::shared_ptr<apiserver::removed_nodes> removed = std::make_shared<apiserver::removed_nodes>();
  directory::directory_actor directory;
  caf::actor root;
  actor_slot expiry_monitor, vip_speaker;
  std::shared_ptr<node_keys> loaded;
  maintenance_maker maintenance; ///< null without the API server
  std::atomic<bool> root_ended{false}, started_offline{false};
  std::optional<systemd_watchdog> watchdog;

  void start_watchdog(std::chrono::microseconds timeout);
  void open_store();
  [[nodiscard]] store::store_config store_settings() const;
  void open_link_port(const pki& keys);
  [[nodiscard]] policies::cluster::node_identity identity() const;
  std::function<any_actor(caf::event_based_actor*)> registrar();
  void note_certificates(const pki& keys) const;
  void update_listeners(const pki& before, const pki& next) const;
  supervisor::child_spec expiry_child();
  supervisor::child_spec renewal_child(const std::string& name, net::certificates::credential pki::* which,
                                       const renewal_maker& make);
  void add_renewals(child_list& children);
  [[nodiscard]] error_or<merged_context>
  publish_admin_access(const std::string& authority_pem, const net::certificates::credential& admin) const;
  void add_lifecycle(child_list& children, const pki& keys);
  void listen(const pki& keys);
  apiserver::context_ptr make_context();
  api_server_parts api_parts();
  void spawn(const pki& keys);
};

store::store_config cluster_process::impl::store_settings() const {
  auto store = store::sized_for(store_settings_of(config), env->memory()->limit());
  store.syncs = syncs;
  store.channels = channels;
  return store;
}

void cluster_process::impl::open_store() {
  replicas.storages = open_saved_store(config, store_settings(), [faults = seams](store::shard_files& files) {
    if (faults && files.shard == 0) files.log = storage::log::ailing(std::move(files.log), faults->disk);
  });
  replicas.peers = store_peers(config, local_disk());
  replicas.stop = [this](const std::string& found) {
    const std::scoped_lock lock(damage_mutex);
    damage = found;
    options.control->wake();
  };
}

void cluster_process::impl::listen(const pki& keys) {
  server = unwrap(serve_api(config, keys, entry, options.pages, *env->memory()));
  config.api_port = server->port();
  if (!config.options.get<store::etcd_options>().listen.empty() && replicas.storages)
    etcd = unwrap(serve_etcd_api(config, keys, etcd_entrance, *env->memory()));
}

apiserver::context_ptr cluster_process::impl::make_context() {
  constexpr std::uint32_t seats_of_a_server = 600; // As many as kube-apiserver has.
  const auto& listener = config.api_listener();
  auto context = std::make_shared<apiserver::server_context>(config.options.get<apiserver::server_context>());
  context->profile = config.options.get<policies::hardening>();
  context->env = env;
  context->description = std::make_shared<policies::schema::description>(
      text::join_host_port(listener.vip.empty() ? config.node_ip : listener.vip, config.api_port));
  if (auto network = policies::strategy::service_network::parse(config.service_cidr)) context->services = *network;
  loaded->provide_to(*context);
  context->version_document = version_document();
  context->metrics = [this] {
    return build_info() + metrics_text(*server) + sync_metrics(syncs->all()) + metrics_of(audit) +
           metrics::instruments::instance().page() + metrics::process_page();
  };
  context->removed = removed;
  context->audit = audit.journal;
  context->seats = static_cast<int>(seats_of_a_server / std::clamp(listener.workers, 1U, seats_of_a_server));
  context->providers = providers;
  context->workers = static_cast<int>(std::max(listener.workers, 1U));
  context->faults = seams ? seams->api : nullptr;
  return context;
}

policies::cluster::node_identity cluster_process::impl::identity() const {
  return {config.node_id, config.node_name, config.control_plane};
}

void cluster_process::impl::open_link_port(const pki& keys) {
  net::link::endpoint_config e;
  e.address = config.link_address;
  e.port = config.link_port;
  e.silence = std::chrono::milliseconds(config.link_listener().silence_ms);
  e.own = {keys.node.certificate_pem, keys.node.key.private_pem(), keys.authority_pem};
  window = std::make_shared<inspector::window>(identity());
  auto on_visitor = [to = window](const net::link::connection_ptr& visitor) { to->receive(visitor); };
  auto opened = link::transport::open(e, on_visitor);
  // Another new cluster may have taken the usual port since it was found free.
  if (!opened && config.founder && config.link_port_may_differ && std::exchange(e.port, 0) != 0)
    opened = link::transport::open(std::move(e), on_visitor);
  outside = unwrap(std::move(opened));
  config.link_port = outside->port();
}

std::function<any_actor(caf::event_based_actor*)> cluster_process::impl::registrar() {
  auto c = registrar_config_of(config, *loaded);
  c.removed = removed;
  return [this, c](caf::event_based_actor* parent) {
    return parent->spawn(join::registrar, env, directory, c, net::certificates::system_random());
  };
}

void cluster_process::impl::note_certificates(const pki& keys) const {
  const auto note = [this](const std::string& name, const std::string& pem) {
    if (!pem.empty()) actors::notify(expiry_monitor.get(), changed_atom::value, name, pem);
  };
  note("ca", keys.authority_pem);
  note("node", keys.node.certificate_pem);
  note("apiserver", keys.server.certificate_pem);
  if (options.reserve != nullptr) note("admin", keys.admin.certificate_pem);
}

void cluster_process::impl::update_listeners(const pki& before, const pki& next) const {
  const auto& ca = next.authority_pem;
  const auto has_changed = [&](net::certificates::credential pki::* which) {
    return ca != before.authority_pem || (next.*which).certificate_pem != (before.*which).certificate_pem;
  };
  if (server && has_changed(&pki::admin)) unwrap(publish_admin_access(ca, next.admin));
  if (server && has_changed(&pki::server)) {
    const auto serving = next.with_chain(next.server);
    server->use(unwrap(api_context(serving, ca)));
    if (etcd) unwrap(etcd->use({serving.certificate_pem, serving.key.private_pem(), ca}));
  }
  if (server && drops_token_key(before, next)) server->disconnect_token_clients(std::chrono::seconds(1));
  if (has_changed(&pki::node)) {
    if (kubelet_server) kubelet_server->use(unwrap(api_context(next.node, ca)));
    unwrap(outside->renew({next.node.certificate_pem, next.node.key.private_pem(), ca}));
    record_node_certificate(next.node);
  }
  note_certificates(next);
}

supervisor::child_spec cluster_process::impl::expiry_child() {
  return {.name = "expiry_monitor", .make = [this](caf::event_based_actor* parent) {
            auto monitor =
                expiry_monitor.set(join::spawn_expiry_monitor(parent->system(), env, directory, config.node_name));
            note_certificates(*loaded->get());
            return monitor;
          }};
}

supervisor::child_spec cluster_process::impl::renewal_child(const std::string& name,
                                                            net::certificates::credential pki::* which,
                                                            const renewal_maker& make) {
  auto renewal = make();
  renewal.lock = [this] {
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(50)))
      if (auto lock = loaded->try_lock()) return lock;
  };
  // The CA may have changed while the attempt waited for the lock.
  renewal.ask = [make](const std::string& request) { return make().ask(request); };
  renewal.keep = [this, which,
                  save = renewal.keep](const net::certificates::credential& fresh) -> error_or<> {
    try {
      unwrap(save(fresh));
      loaded->replace_certificate(which, fresh);
      return {};
    } catch (const command_error& error) {
      return tl::make_unexpected(error.what());
    }
  };
  renewal.use = [](const net::certificates::credential&) {}; // `keep` does this under the lock.
  renewal.removed = [this] { options.control->request(process_exit::removed); };
  const auto start = [this, which, renewal](caf::event_based_actor* parent) {
    auto settings = renewal;
    settings.current = (*loaded->get()).*which;
    return parent->spawn(join::renewal, env, settings);
  };
  return {.name = "renewal/" + name, .make = start, .restart_on = loaded->reloads()};
}

void cluster_process::impl::add_renewals(child_list& children) {
  const auto signed_here = [this](local_certificate which) {
    return [this, which] { return local_renewal(config, *loaded->get(), which, local_host()); };
  };
  children.push_back(expiry_child());
  children.push_back(
      renewal_child("node", &pki::node, [node = unwrap(renewal_of(config, local_host()))] { return node; }));
  if (server) children.push_back(renewal_child("apiserver", &pki::server, signed_here(local_certificate::server)));
  if (server && options.reserve != nullptr)
    children.push_back(renewal_child("admin", &pki::admin, signed_here(local_certificate::admin)));
}

error_or<merged_context>
cluster_process::impl::publish_admin_access(const std::string& authority_pem,
                                            const net::certificates::credential& admin) const {
  return write_kubeconfigs(config.data_dir, options.kubeconfig, admin_access_of(config, authority_pem, admin));
}

void cluster_process::impl::add_lifecycle(child_list& children, const pki& keys) {
  const running_node node{{local_host()}, options.control, config, options.flags, keys.version, directory};
  const lifecycle_parts parts{env, std::make_shared<running_node>(node), [this](std::vector<named_step>& steps) {
                                add_process_steps(steps, *options.reserve);
                                if (options.lock != nullptr)
                                  steps.push_back({"access_repair", access_repair_step(*options.lock)});
                              }};
  children.insert(children.begin(), links_child(parts, outside, channels));
  parts.node->loaded = loaded;
  add_renewals(children);
  if (options.reserve == nullptr) return;
  add_children(children, lifecycle_children(parts));
  const auto speaker = [this](caf::event_based_actor* parent) {
    return vip_speaker.set(announce_api_vip(parent->system(), env, directory, config));
  };
  // `stop` ends it ahead of the supervisor, which must not restart it then.
  if (announces_vip(config))
    children.push_back({"vip_speaker", speaker, {.rule = policies::supervision::restart_rule::on_failure}});
}

api_server_parts cluster_process::impl::api_parts() {
  api_server_parts parts{make_context(), entry, {}, registrar()};
  loaded->provide_to(parts);
  return parts;
}

void cluster_process::impl::spawn(const pki& keys) {
  const auto recorder = std::make_shared<events::recorder_actor>();
  host_parts parts{{env, directory, recorder}, loaded->authority_pem(), {replicas, store_settings()}};
  if (server) parts.api = api_parts();
  parts.traffic = [env = env, directory = directory](const cluster_config& now) {
    return traffic_children(now, env, directory);
  };
  parts.ready = options.ready;
  parts.machine_capacity = machine_capacity;
  parts.restart = [this](const node_list&) { options.control->placement_needs_restart = true; };
  parts.offline = {kubelet::state_file_in(config.data_dir), [this] { started_offline = true; }};
  supervisor::supervisor_config top{"cluster", assemble(config, std::move(parts))};
  // In front, so that it ends last.
  if (audit.journal) top.children.insert(top.children.begin(), audit_writer(audit, env));
  auto inspection = config.options.get<inspector::inspector_config>();
  inspection.recorder = recorder;
  inspection.direct = window;
  inspection.syncs = syncs;
  inspection.read_load = metrics::read_load;
  inspection.upgrade = handle_upgrade_request;
  add_children(top.children, diagnostics::make_children(config, env, directory, inspection, seams));
  if (kubelet_server) top.children.push_back(kubelet_port_child(config, env, directory, kubelet_entrance));
  if (maintenance) std::ranges::move(maintenance(env, directory), std::back_inserter(top.children));
  if (etcd) top.children.push_back(etcd_pool(config, env, directory, etcd_entrance));
  if (server && options.discovery)
    top.children.push_back(beacon_of(config, env, directory, options.discovery.value(), loaded->authority_pem()));
  add_lifecycle(top.children, keys);
  root = system->spawn(supervisor::supervisor, std::move(top));
  root->attach_functor([this](const caf::error&) {
    root_ended = true;
    options.control->wake();
  });
}

error_or<std::unique_ptr<cluster_process>> cluster_process::start(prepared_node node,
                                                                                   process_options options) try {
  const auto& keys = node.keys;
  auto i = std::make_unique<impl>();
  i->options = std::move(options);
  i->config = std::move(node.config);
  check_etcd_listener(i->config);
  const auto hang_timeout = unwrap(watchdog_timeout());
  if (i->config.options.get<diagnostics::diagnostics_options>().allow_chaos)
    i->seams = std::make_shared<chaos::seams>();
  i->config.version = program_version();
  i->env = environment::production();
  if (i->seams) i->env = chaos::with_wrong_clock(i->env, i->seams);
  i->machine_capacity = local_capacity_probe(i->config.data_dir);
  initialize_budget(*i->env->memory(), i->config.options.get<capacity_options>(), *i->machine_capacity);
  i->loaded =
      std::make_shared<node_keys>(keys, i->config, i->env, [owner = i.get()](const pki& before, const pki& next) {
        owner->update_listeners(before, next);
      });
  const bool has_api_server = i->config.runs(component::apiserver);
  if (has_api_server) {
    i->audit = unwrap(open_audit_log(i->config, i->env));
    i->providers =
        unwrap(read_access_providers(i->config.options.get<apiserver::access_options>(), i->options.read_webhook));
    auto& server = i->config.options.edit<apiserver::server_context>();
    server.admission_manifests = unwrap(apiserver::read_admission_manifests(server.admission_config_file));
    if (auto error = api_vip_error(i->config); !error.empty()) return tl::make_unexpected(error);
    i->maintenance = prepare_maintenance(i->config, i->loaded);
  }
  if (i->config.runs(component::store)) i->open_store();
  end_initialization(i->config.data_dir, local_host());
  if (has_api_server) i->listen(keys);
  i->open_link_port(keys);
  i->kubelet_server = serve_kubelet(i->config, keys, i->kubelet_entrance);
  if (i->options.reserve != nullptr) {
    if (const auto closed = close_directories(i->config); !closed)
      spdlog::warn("troupe: left_open_to_others why=\"{}\"", closed.error());
    unwrap(save_instance(i->config, local_host())); // The ports are known.
    if (has_api_server) i->admin_context = unwrap(i->publish_admin_access(keys.authority_pem, keys.admin));
  }
  i->system = std::make_unique<caf::actor_system>(i->system_settings);
  i->problems = health::reporter(*i->main_thread.emplace(*i->system, /*hide=*/true));
  if (!i->kubelet_server && runtime::runs_containers(i->config))
    i->problems.raise({"KubeletPortClosed", "nodes/" + i->config.node_name, "cannot open the kubelet's HTTPS port",
                       "Search this node's log for kubelet_port_closed, remove the cause, and restart the node."});
  i->directory = i->system->spawn(directory::directory);
  i->spawn(keys);
  i->start_watchdog(hang_timeout);
  return std::unique_ptr<cluster_process>(new cluster_process(std::move(i)));
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

void cluster_process::impl::start_watchdog(std::chrono::microseconds timeout) {
  if (options.notify_socket.empty() || timeout.count() == 0) return;
  const auto send = [this](std::string_view message) { notify_systemd(options.notify_socket, message); };
  watchdog.emplace(*system, systemd_watchdog::options{timeout, send, [this] { return !options.control->serving; }});
}

cluster_process::cluster_process(std::unique_ptr<impl> i) : impl_(std::move(i)) {}
cluster_process::~cluster_process() { stop(); }

const cluster_config& cluster_process::config() const noexcept { return impl_->config; }
const merged_context& cluster_process::admin_context() const noexcept { return impl_->admin_context; }
bool cluster_process::failed() const noexcept {
  const std::scoped_lock lock(impl_->damage_mutex);
  return impl_->root_ended || !impl_->damage.empty();
}
std::string cluster_process::failure_text(const std::string& otherwise) const {
  const std::scoped_lock lock(impl_->damage_mutex);
  return impl_->damage.empty() ? otherwise : lost_state_text(impl_->config, impl_->damage, local_host());
}
bool cluster_process::started_offline() const noexcept { return impl_->started_offline; }
std::string cluster_process::awaited() const {
  return awaited_by(*impl_->system, impl_->directory, impl_->outside->minder(), impl_->config);
}
node_readiness cluster_process::readiness() const {
  return check_node_readiness(*impl_->system, impl_->directory, impl_->config);
}

constexpr auto etcd_grace = std::chrono::milliseconds(500); ///< Enough for calls; watches never finish.

void cluster_process::stop(const std::function<void()>& on_timeout) {
  if (!impl_->system) return;
  impl_->watchdog.reset();
  // Clients move to another API server before this one drains.
  if (const auto vip = impl_->vip_speaker.get()) caf::anon_send_exit(vip, caf::exit_reason::user_shutdown);
  if (impl_->replicas.storages) hand_over(*impl_->system, impl_->directory);
  if (impl_->server) impl_->server->drain(std::chrono::seconds(2));
  if (impl_->etcd) impl_->etcd->stop(etcd_grace);
  actors::notify(impl_->root, stop_atom::value);
  // The supervisor ends its children in order; helpers with threads of their own go last.
  auto limit = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (!impl_->root_ended && std::chrono::steady_clock::now() < limit)
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  impl_->main_thread.reset();
  caf::anon_send_exit(impl_->directory, caf::exit_reason::user_shutdown);
  impl_->root = nullptr;
  impl_->directory = nullptr;
  impl_->entry->set({});
  impl_->kubelet_entrance->lead_to(nullptr);
  await_actor_exits(*impl_->system, on_timeout);
  impl_->system->await_all_actors_done();
  impl_->outside->stop();
  impl_->window->stop();
  impl_->kubelet_server.reset();
  impl_->server.reset();
  impl_->system.reset();
}

} // namespace troupe::actors::cluster
