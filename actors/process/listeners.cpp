#include "actors/process/listeners.hpp"
#include "actors/cluster/join/expiry_monitor.hpp"
#include "actors/cluster/join/renewal.hpp"
#include "actors/cluster/lifecycle/certificate_renewal.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/process_steps.hpp"
#include "actors/store/component.hpp"

namespace troupe::actors::cluster {

namespace {

using renewal_maker = std::function<join::renewal_config()>;

bool drops_token_key(const pki& before, const pki& next) {
  const auto is_dropped = [&](const std::string& pem) {
    return !pem.empty() && pem != next.files.service_account_key && pem != next.ring.other_service_account_key;
  };
  return is_dropped(before.files.service_account_key) || is_dropped(before.ring.other_service_account_key);
}

std::shared_ptr<link::transport> open_link_port(const cluster_config& config, const pki& keys,
                                                const std::shared_ptr<inspector::window>& debug_endpoint,
                                                const memory_budget& budget) {
  net::link::endpoint_config e;
  e.address = config.link_address;
  e.port = config.link_port;
  e.queue_bytes = budget.share(8, 32 << 20, 256 << 20);
  e.silence = std::chrono::milliseconds(config.link_listener().silence_ms);
  e.own = {keys.node.certificate_pem, keys.node.key.private_pem(), keys.authority_pem};
  auto on_visitor = [to = debug_endpoint](const net::link::connection_ptr& visitor) { to->receive(visitor); };
  auto opened = link::transport::open(e, on_visitor);
  // Another new cluster may have taken the usual port since it was found free.
  if (!opened && config.founder && config.link_port_may_differ && std::exchange(e.port, 0) != 0)
    opened = link::transport::open(std::move(e), on_visitor);
  return unwrap(std::move(opened));
}

join::renewal_config renewal_under_lock(const std::shared_ptr<node_keys>& loaded,
                                        net::certificates::credential pki::* which, const renewal_maker& make) {
  auto renewal = make();
  renewal.lock = [loaded] { return loaded->lock(); };
  // The CA may have changed while the attempt waited for the lock.
  renewal.ask = [make](const std::string& request) { return make().ask(request); };
  renewal.keep = [loaded, which, save = renewal.keep](const net::certificates::credential& fresh) -> error_or<> {
    try {
      unwrap(save(fresh));
      loaded->replace_certificate(which, fresh);
      return {};
    } catch (const command_error& error) {
      return failure(error.what());
    }
  };
  renewal.use = [](const net::certificates::credential&) {}; // `keep` does this under the lock.
  return renewal;
}

} // namespace

void node_listeners::open(cluster_config& node, const pki& keys, const process_options& options,
                          const memory_budget& budget) {
  if (node.runs(component::apiserver)) {
    api_server = unwrap(serve_api(node, keys, api_entrance, options.pages, budget));
    node.api_port = api_server->port();
    if (!node.options.get<store::etcd_options>().listen.empty() && node.runs(component::store))
      etcd_server = unwrap(serve_etcd_api(node, keys, etcd_entrance, budget));
  }
  const policies::cluster::node_identity identity{node.node_id, node.node_name, node.control_plane};
  debug_endpoint = std::make_shared<inspector::window>(identity);
  transport = open_link_port(node, keys, debug_endpoint, budget);
  node.link_port = transport->port();
  kubelet_server = serve_kubelet(node, keys, kubelet_entrance);
  config = node;
  kubeconfig = options.kubeconfig;
  renews_admin = options.reserve != nullptr;
}

void node_listeners::note_certificates(const pki& keys) const {
  const auto note = [this](const std::string& name, const std::string& pem) {
    if (!pem.empty()) actors::notify(expiry_monitor.get(), changed_atom::value, name, pem);
  };
  note("ca", keys.authority_pem);
  note("node", keys.node.certificate_pem);
  note("apiserver", keys.server.certificate_pem);
  if (renews_admin) note("admin", keys.admin.certificate_pem);
}

void node_listeners::use_keys(const pki& before, const pki& next) const {
  const auto& ca = next.authority_pem;
  const auto has_changed = [&](net::certificates::credential pki::* which) {
    return ca != before.authority_pem || (next.*which).certificate_pem != (before.*which).certificate_pem;
  };
  if (api_server && has_changed(&pki::admin)) unwrap(publish_admin_access(next));
  if (api_server && has_changed(&pki::server)) {
    const auto serving = next.with_chain(next.server);
    api_server->use(unwrap(api_context(serving, ca)));
    if (etcd_server) unwrap(etcd_server->use({serving.certificate_pem, serving.key.private_pem(), ca}));
  }
  if (api_server && drops_token_key(before, next)) api_server->disconnect_token_clients(std::chrono::seconds(1));
  if (has_changed(&pki::node)) {
    if (kubelet_server) kubelet_server->use(unwrap(api_context(next.node, ca)));
    unwrap(transport->renew({next.node.certificate_pem, next.node.key.private_pem(), ca}));
    record_node_certificate(next.node);
  }
  note_certificates(next);
}

error_or<merged_context> node_listeners::publish_admin_access(const pki& keys) const {
  return write_kubeconfigs(config.data_dir, kubeconfig, admin_access_of(config, keys.authority_pem, keys.admin));
}

void node_listeners::drain() const {
  if (api_server) api_server->drain(std::chrono::seconds(2));
  if (etcd_server) etcd_server->stop(std::chrono::milliseconds(500)); // Enough for calls; watches never finish.
}

void node_listeners::release_actors() const {
  api_entrance->set({});
  kubelet_entrance->lead_to({});
}

void node_listeners::close() {
  transport->stop();
  debug_endpoint->stop();
  kubelet_server.reset();
  api_server.reset();
}

child_list certificate_children(const environment_ptr& env, const directory::directory_actor& directory,
                                const std::shared_ptr<node_listeners>& listeners,
                                const std::shared_ptr<node_keys>& loaded,
                                const std::shared_ptr<process_control>& control) {
  const auto start_monitor = [=](caf::event_based_actor* parent) {
    auto monitor = join::spawn_expiry_monitor(parent->system(), env, directory, listeners->config.node_name);
    listeners->expiry_monitor.set(monitor);
    listeners->note_certificates(*loaded->get());
    return monitor;
  };
  child_list children;
  children.push_back({.name = "expiry_monitor", .make = start_monitor});
  const auto renew = [&](const std::string& name, net::certificates::credential pki::* which,
                         const renewal_maker& make) {
    auto renewal = renewal_under_lock(loaded, which, make);
    renewal.removed = [control] { control->request(process_exit::removed); };
    const auto start = [env, loaded, which, renewal](caf::event_based_actor* parent) {
      auto settings = renewal;
      settings.current = (*loaded->get()).*which;
      return parent->spawn(join::renewal, env, settings);
    };
    children.push_back({.name = "renewal/" + name, .make = start, .restart_on = loaded->reloads()});
  };
  const auto signed_here = [&](local_certificate which) {
    return [listeners, loaded, which] { return local_renewal(listeners->config, *loaded->get(), which, local_host()); };
  };
  renew("node", &pki::node, [node = unwrap(renewal_of(listeners->config, local_host()))] { return node; });
  if (!listeners->api_server) return children;
  renew("apiserver", &pki::server, signed_here(local_certificate::server));
  if (listeners->renews_admin) renew("admin", &pki::admin, signed_here(local_certificate::admin));
  return children;
}

} // namespace troupe::actors::cluster
