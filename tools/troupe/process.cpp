#include "tools/troupe/process.hpp"
#include "actors/apiserver/auth/service_tokens.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/join/expiry_monitor.hpp"
#include "actors/cluster/join/registrar.hpp"
#include "actors/cluster/join/renewal.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/cluster/link/middleman.hpp"
#include "actors/controller_manager/certificates.hpp"
#include "actors/diagnostics/chaos/chaos.hpp"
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
#include "net/certificates/random.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/access_providers.hpp"
#include "tools/troupe/actor_queries.hpp"
#include "tools/troupe/api_vip.hpp"
#include "tools/troupe/audit_log.hpp"
#include "tools/troupe/discovery.hpp"
#include "tools/troupe/maintenance.hpp"
#include "tools/troupe/node_join.hpp"
#include "tools/troupe/removal.hpp"
#include "tools/troupe/saved_state.hpp"
#include "tools/troupe/servers.hpp"
#include "tools/troupe/store_directories.hpp"
#include "tools/troupe/version.hpp"
#include "tools/upgrade/agent.hpp"
#include <algorithm>
#include <atomic>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <cstdlib>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools {

namespace {

using actors::cluster::cluster_config;
using actors::cluster::component;
namespace apiserver = actors::apiserver;
using policies::inspection::sync_metrics;

struct system_config : caf::actor_system_config {
  system_config() {
    actors::use_handover_scheduler(*this, std::max(2U, std::thread::hardware_concurrency()));
    actors::link::configure(*this);
  }
};

} // namespace

struct cluster_process::impl {
  cluster_config config;
  system_config system_settings;
  std::unique_ptr<caf::actor_system> system;
  std::optional<caf::scoped_actor> main_thread; ///< Owns `problems`
  actors::health::reporter problems;
  actors::environment_ptr env;
  std::shared_ptr<actors::store::shard_files> files;       ///< null without the store
  std::shared_ptr<actors::store::sync_board> syncs = std::make_shared<actors::store::sync_board>();
  std::shared_ptr<apiserver::entrance> entry = std::make_shared<apiserver::entrance>();
  std::unique_ptr<net::http::server> server;               ///< null without the API server
  std::shared_ptr<actors::kubelet_port::entrance> kubelet_entrance = std::make_shared<actors::kubelet_port::entrance>();
  std::unique_ptr<net::http::server> kubelet_server;       ///< null: this node runs nothing
  std::shared_ptr<actors::etcd::entrance> etcd_entrance = std::make_shared<actors::etcd::entrance>();
  std::unique_ptr<net::etcd::server> etcd;                 ///< null: not wanted
  std::optional<net::discovery::keys> discovery;           ///< none: this node is not found, only told
  std::shared_ptr<actors::chaos::seams> seams;             ///< null: nobody breaks this node on purpose
  audit_log audit;
  std::shared_ptr<const policies::authentication::providers> providers;
  std::shared_ptr<actors::link::transport> outside;
  std::shared_ptr<actors::inspector::window> window;
  actors::link::links_actor links;
  std::shared_ptr<actors::link::channels> channels = std::make_shared<actors::link::channels>();
  std::shared_ptr<apiserver::removed_nodes> removed = std::make_shared<apiserver::removed_nodes>();
  actors::directory::directory_actor directory;
  std::shared_ptr<actors::cluster::node_services> services = std::make_shared<actors::cluster::node_services>();
  caf::actor root, expiry_monitor, vip_speaker;
  maintenance_maker maintenance; ///< null without the API server
  std::atomic<bool> root_ended{false}, removed_from_cluster{false}, must_restart{false}, started_offline{false};

  void open_store();
  [[nodiscard]] actors::store::store_config store_settings() const;
  void open_door(const pki& keys);
  [[nodiscard]] policies::cluster::node_identity identity() const;
  void spawn_links();
  std::function<actors::any_actor(caf::event_based_actor*)> registrar(const pki& keys);
  void note_certificate(const std::string& name, const std::string& pem) const;
  void spawn_renewal(const pki& keys);
  void spawn_server_renewal(const pki& keys);
  void listen(const pki& keys);
  apiserver::context_ptr make_context(const pki& keys);
  actors::cluster::api_server_parts api_parts(const pki& keys);
  void spawn(const pki& keys, std::function<void()> ready);
};

actors::store::store_config cluster_process::impl::store_settings() const {
  auto store = store_settings_of(config);
  store.syncs = syncs;
  store.channels = channels;
  return store;
}

void cluster_process::impl::open_store() {
  files = open_saved_store(config, store_settings());
  if (seams) files->log = storage::log::ailing(std::move(files->log), seams->disk);
}

void cluster_process::impl::listen(const pki& keys) {
  server = unwrap(serve_api(config, keys, entry));
  config.api_port = server->port();
  if (!config.options.get<actors::store::etcd_options>().listen.empty() && files)
    etcd = unwrap(serve_etcd_api(config, keys, etcd_entrance));
}

apiserver::context_ptr cluster_process::impl::make_context(const pki& keys) {
  constexpr std::uint32_t seats_of_a_server = 600; // As many as kube-apiserver has.
  auto issuer = "https://kubernetes.default.svc." + config.domain;
  const auto& listener = config.api_listener();
  auto context = std::make_shared<apiserver::server_context>(config.options.get<apiserver::server_context>());
  context->env = env;
  context->description = std::make_shared<policies::schema::description>(
      text::join_host_port(listener.vip.empty() ? config.node_ip : listener.vip, config.api_port));
  if (auto network = policies::strategy::service_network::parse(config.service_cidr)) context->services = *network;
  context->tokens = std::make_shared<apiserver::service_tokens>(
      issuer, keys.service_account, keys.other_service_account_keys, net::certificates::system_random());
  context->version_document = version_document();
  context->metrics = [this] {
    return build_info() + metrics_text(*server) + sync_metrics(syncs->all()) + metrics_of(audit) +
           actors::metrics::instruments::instance().page() + actors::metrics::process_page();
  };
  context->removed = removed;
  context->audit = audit.journal;
  context->cipher = keys.cipher;
  context->seats = static_cast<int>(seats_of_a_server / std::clamp(listener.workers, 1U, seats_of_a_server));
  context->providers = providers;
  context->workers = static_cast<int>(std::max(listener.workers, 1U));
  context->faults = seams ? seams->api : nullptr;
  return context;
}

policies::cluster::node_identity cluster_process::impl::identity() const {
  return {config.node_id, config.node_name, config.control_plane};
}

void cluster_process::impl::open_door(const pki& keys) {
  net::link::endpoint_config e;
  e.address = config.link_address;
  e.port = config.link_port;
  e.silence = std::chrono::milliseconds(config.link_listener().silence_ms);
  e.own = {keys.node.certificate_pem, keys.node.key.private_pem(), keys.authority_pem};
  window = std::make_shared<actors::inspector::window>(identity());
  auto on_visitor = [to = window](const net::link::connection_ptr& visitor) { to->receive(visitor); };
  auto opened = actors::link::transport::open(e, on_visitor);
  // Another new cluster may have taken the usual port since it was found free.
  if (!opened && config.founder && config.link_port_may_differ && std::exchange(e.port, 0) != 0)
    opened = actors::link::transport::open(std::move(e), on_visitor);
  outside = unwrap(std::move(opened));
  config.link_port = outside->port();
}

void cluster_process::impl::spawn_links() {
  auto c = actors::cluster::links_of(config, directory);
  c.nodes_file = config.data_dir + "/roster.json";
  if (config.control_plane) c.channels = channels;
  auto watch = system->spawn(actors::join::watch_standing, env,
                             standing_of(config, [this] { removed_from_cluster = true; }));
  services->own(watch);
  c.linked = [watch](bool is) { actors::notify(watch, actors::peer_atom::value, is); };
  links = system->spawn(actors::link::links, env, directory, outside, std::move(c));
}

std::function<actors::any_actor(caf::event_based_actor*)> cluster_process::impl::registrar(const pki& keys) {
  actors::join::registrar_config c;
  c.node_id = config.node_id;
  c.authority = keys.authority;
  c.trusted_authorities = keys.authority_pem;
  c.authority_key_pem = keys.files.authority_key;
  c.service_account_key_pem = keys.files.service_account_key;
  c.key_version = keys.version;
  c.settings = settings_of(config);
  c.api_addresses = server_request(config).ip_addresses;
  c.program = program_version();
  c.cipher = keys.cipher;
  c.removed = removed;
  return [this, c](caf::event_based_actor* parent) {
    return parent->spawn(actors::join::registrar, env, directory, c, net::certificates::system_random());
  };
}

void cluster_process::impl::note_certificate(const std::string& name, const std::string& pem) const {
  actors::notify(expiry_monitor, actors::changed_atom::value, name, pem);
}

void cluster_process::impl::spawn_renewal(const pki& keys) {
  expiry_monitor = actors::join::spawn_expiry_monitor(*system, env, directory, config.node_name);
  services->own(expiry_monitor);
  note_certificate("ca", keys.authority_pem);
  note_certificate("node", keys.node.certificate_pem);
  auto c = unwrap(renewal_of(config));
  c.use = [this, minder = links, ca = keys.authority_pem](const net::certificates::credential& fresh) {
    record_node_certificate(fresh);
    note_certificate("node", fresh.certificate_pem);
    auto context = api_context(fresh, ca);
    if (!context) problems.raise({"CertificateNotUsed", "kubelet", context.error(), "Restart this node."});
    else if (kubelet_server) kubelet_server->use(std::move(*context));
    actors::notify(minder, actors::link::renew_atom::value,
                   net::link::credential{fresh.certificate_pem, fresh.key.private_pem(), ca});
  };
  c.removed = [this] { removed_from_cluster = true; };
  services->own(system->spawn(actors::join::renewal, env, std::move(c)));
}

void cluster_process::impl::spawn_server_renewal(const pki& keys) {
  note_certificate("apiserver", keys.server.certificate_pem);
  auto c = local_renewal(config, keys, local_certificate::server);
  c.use = [this, keys, ca = keys.authority_pem](const net::certificates::credential& leaf) {
    const auto fresh = keys.with_chain(leaf);
    auto context = api_context(fresh, ca);
    if (!context) return problems.raise({"CertificateNotUsed", "apiserver", context.error(), "Restart this node."});
    server->use(std::move(*context));
    note_certificate("apiserver", fresh.certificate_pem);
    if (!etcd) return;
    if (auto ok = etcd->use({fresh.certificate_pem, fresh.key.private_pem(), ca}); !ok)
      problems.raise({"CertificateNotUsed", "etcd", ok.error(), "Restart this node."});
  };
  services->own(system->spawn(actors::join::renewal, env, std::move(c)));
}

actors::cluster::api_server_parts cluster_process::impl::api_parts(const pki& keys) {
  actors::cluster::api_server_parts parts{make_context(keys), entry,
                                          actors::controller::certificates_of(keys.authority, env), registrar(keys)};
  if (auto proxy = front_proxy_of(keys))
    parts.front_proxy = {proxy->authority_pem, proxy->client.certificate_pem, proxy->client.key.private_pem()};
  else
    problems.raise({"CertificateNotUsed", "front-proxy", proxy.error(), "Restart this node."});
  return parts;
}

void cluster_process::impl::spawn(const pki& keys, std::function<void()> ready) {
  const auto recorder = std::make_shared<actors::events::recorder_actor>();
  actors::cluster::host_parts parts{{env, directory, recorder}, keys.authority_pem, {files, store_settings()}};
  if (server) parts.api = api_parts(keys);
  parts.traffic = [env = env, directory = directory](const cluster_config& now) {
    return actors::cluster::traffic_children(now, env, directory);
  };
  parts.ready = std::move(ready);
  parts.restart = [this](const actors::node_list&) { must_restart = true; }; // The links actor has saved the records.
  parts.offline = {actors::kubelet::state_file_in(config.data_dir), [this] { started_offline = true; }};
  actors::supervisor::supervisor_config top{"cluster", actors::cluster::assemble(config, std::move(parts))};
  // In front, so that it ends last.
  if (audit.journal) top.children.insert(top.children.begin(), audit_writer(audit, env));
  auto inspection = config.options.get<actors::inspector::inspector_config>();
  inspection.recorder = recorder;
  inspection.direct = window;
  inspection.syncs = syncs;
  inspection.read_load = actors::metrics::read_load;
  inspection.upgrade = upgrade::handle_request;
  actors::add_children(top.children, actors::diagnostics::make_children(config, env, directory, inspection, seams));
  if (kubelet_server) top.children.push_back(kubelet_port(config, env, directory, kubelet_entrance));
  if (maintenance) std::ranges::move(maintenance(env, directory), std::back_inserter(top.children));
  if (etcd) top.children.push_back(etcd_pool(config, env, directory, etcd_entrance));
  if (server && discovery)
    top.children.push_back(beacon_of(config, env, directory, *discovery, keys.authority_pem));
  root = system->spawn(actors::supervisor::supervisor, std::move(top));
  root->attach_functor([this](const caf::error&) { root_ended = true; });
}

tl::expected<std::unique_ptr<cluster_process>, std::string>
cluster_process::start(cluster_config config, const pki& keys, std::function<void()> ready,
                       std::optional<net::discovery::keys> discovery, std::shared_ptr<actors::chaos::seams> seams) try {
  auto i = std::make_unique<impl>();
  i->discovery = std::move(discovery);
  i->seams = std::move(seams);
  i->config = std::move(config);
  i->config.version = program_version();
  i->env = actors::environment::production();
  if (i->seams) i->env = actors::chaos::with_wrong_clock(i->env, i->seams);
  const bool has_api_server = i->config.runs(component::apiserver);
  if (has_api_server) {
    i->audit = unwrap(open_audit_log(i->config.options.get<apiserver::audit_options>(), i->env));
    i->providers = unwrap(read_access_providers(i->config.options.get<apiserver::access_options>()));
    if (auto error = api_vip_error(i->config); !error.empty()) return tl::make_unexpected(error);
    i->maintenance = prepare_maintenance(i->config, keys);
  }
  if (i->config.runs(component::store)) i->open_store();
  else set_released_stores_aside(i->config.data_dir);
  end_initialization(i->config.data_dir);
  if (has_api_server) i->listen(keys);
  i->open_door(keys);
  i->kubelet_server = serve_kubelet(i->config, keys, i->kubelet_entrance);
  i->system = std::make_unique<caf::actor_system>(i->system_settings);
  i->problems = actors::health::reporter(*i->main_thread.emplace(*i->system, /*hide=*/true));
  if (!i->kubelet_server && actors::runtime::runs_containers(i->config))
    i->problems.raise({"KubeletPortClosed", "nodes/" + i->config.node_name, "cannot open the kubelet's HTTPS port",
                       "Search this node's log for kubelet_port_closed, remove the cause, and restart the node."});
  i->directory = i->system->spawn(actors::directory::directory);
  i->spawn_links();
  i->spawn_renewal(keys);
  if (has_api_server) i->spawn_server_renewal(keys);
  i->spawn(keys, std::move(ready));
  i->vip_speaker = announce_api_vip(*i->system, i->env, i->directory, i->config);
  return std::unique_ptr<cluster_process>(new cluster_process(std::move(i)));
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

cluster_process::cluster_process(std::unique_ptr<impl> i) : impl_(std::move(i)) {}
cluster_process::~cluster_process() { stop(); }

const cluster_config& cluster_process::config() const noexcept { return impl_->config; }
const actors::health::reporter& cluster_process::problems() const noexcept { return impl_->problems; }
bool cluster_process::failed() const noexcept { return impl_->root_ended; }
bool cluster_process::removed() const noexcept { return impl_->removed_from_cluster; }
bool cluster_process::started_offline() const noexcept { return impl_->started_offline; }
bool cluster_process::must_restart() const noexcept { return impl_->must_restart; }
std::string cluster_process::awaited() const {
  return awaited_by(*impl_->system, impl_->directory, impl_->links, impl_->config);
}
node_readiness cluster_process::readiness() const {
  return check_node_readiness(*impl_->system, impl_->directory, impl_->config);
}

void cluster_process::renew_admin_certificate(const pki& keys, credential_publisher publish) {
  impl_->note_certificate("admin", keys.admin.certificate_pem);
  auto c = local_renewal(impl_->config, keys, local_certificate::admin);
  c.keep = [save = c.keep, publish = std::move(publish)](const net::certificates::credential& fresh) {
    return save(fresh).and_then([&] { return publish(fresh); });
  };
  c.use = [i = impl_.get()](const auto& fresh) { i->note_certificate("admin", fresh.certificate_pem); };
  impl_->services->own(impl_->system->spawn(actors::join::renewal, impl_->env, std::move(c)));
}

constexpr auto etcd_grace = std::chrono::milliseconds(500); ///< for calls; watches would go on for ever

void cluster_process::stop() {
  if (!impl_->system) return;
  // Clients move to another API server before this one drains.
  if (const auto vip = std::exchange(impl_->vip_speaker, {})) caf::anon_send_exit(vip, caf::exit_reason::user_shutdown);
  if (impl_->files) hand_over(*impl_->system, impl_->directory);
  if (impl_->server) impl_->server->drain(std::chrono::seconds(2));
  if (impl_->etcd) impl_->etcd->stop(etcd_grace);
  actors::notify(impl_->root, actors::stop_atom::value);
  // The supervisor ends its children in order; helpers with threads of their own go last.
  auto limit = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (!impl_->root_ended && std::chrono::steady_clock::now() < limit)
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  impl_->services->stop();
  impl_->main_thread.reset();
  // Last, so that what the others said at their end still gets out.
  caf::anon_send_exit(impl_->links, caf::exit_reason::user_shutdown);
  impl_->links = nullptr;
  caf::anon_send_exit(impl_->directory, caf::exit_reason::user_shutdown);
  impl_->root = nullptr;
  impl_->directory = nullptr;
  impl_->entry->set({});
  impl_->kubelet_entrance->lead_to(nullptr);
  await_actor_exits(*impl_->system);
  impl_->system->await_all_actors_done();
  impl_->outside->stop();
  impl_->window->stop();
  impl_->kubelet_server.reset();
  impl_->server.reset();
  impl_->system.reset();
}

} // namespace troupe::tools
