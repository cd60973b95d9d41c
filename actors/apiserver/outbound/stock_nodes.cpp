#include "actors/apiserver/outbound/stock_nodes.hpp"
#include "actors/apiserver/outbound/stock_kubelet.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "net/certificates/signing_request.hpp"
#include "net/http/loop.hpp"
#include "policies/framework/health/problems/kubelet_client_certificate_failed.hpp"
#include "policies/framework/stock_node.hpp"
#include <caf/send.hpp>
#include <set>

namespace troupe::actors::outbound {

namespace {

/// The ClusterRoleBinding troupe:kubelet-api-admin authorizes this user.
constexpr const char* kubelet_client_user = "kube-apiserver-kubelet-client";
constexpr auto kubelet_client_life = std::chrono::hours(24 * 365), kubelet_client_renewal = std::chrono::hours(24 * 30);

error_or<stock_nodes_state::tls_contexts> issue_kubelet_client(const stock_nodes_config& config) {
  const auto key = net::certificates::key::make_ec();
  if (!key) return tl::make_unexpected(key.error().message());
  const auto request = net::certificates::make_signing_request(*key, kubelet_client_user);
  if (!request) return tl::make_unexpected(request.error().message());
  const auto certificate = config.sign(*request, kubelet_client_life);
  if (!certificate) return tl::make_unexpected(certificate.error());
  const auto context = [&](bool verify) {
    return net::tls::context::client({config.authority_pem.get(), *certificate, key->private_pem(), verify});
  };
  const auto verifying = context(true), insecure = context(false);
  if (!verifying) return tl::make_unexpected(verifying.error());
  if (!insecure) return tl::make_unexpected(insecure.error());
  return stock_nodes_state::tls_contexts{*verifying, *insecure};
}

void stop_adapter(const stock_nodes_state::adapter& adapter) {
  caf::anon_send_exit(adapter.handle, caf::exit_reason::user_shutdown);
}

} // namespace

stock_nodes_state::~stock_nodes_state() {
  for (const auto& [node, each] : adapters)
    stop_adapter(each);
  if (io) io->stop();
}

const stock_nodes_state::tls_contexts* stock_nodes_state::credentials() {
  if (tls) return &*tls;
  auto issued = issue_kubelet_client(config);
  if (!issued) {
    health::reporter(*self).record(health::kubelet_client_certificate_failed, "stock kubelets",
                                   "cannot issue the certificate for logs, exec and metrics: " +
                                       issued.error().message());
    return nullptr;
  }
  // Each adapter restarts with a new certificate when its exit is reported. Open sessions continue.
  self->after("renew_certificate", kubelet_client_renewal, [this] {
    tls.reset();
    for (const auto& [node, each] : adapters)
      stop_adapter(each);
  });
  return &tls.emplace(std::move(*issued));
}

void stock_nodes_state::reconcile(const std::string& node) {
  if (!members || node == config.own_node) return;
  const auto object = nodes.find({"", node});
  auto wanted = object ? policies::routing::kubelet_endpoint_of(*object) : std::nullopt;
  if (wanted && policies::cluster::is_troupe_node(node, object.get(), *members)) wanted.reset();
  if (const auto running = adapters.find(node); running != adapters.end()) {
    if (running->second.endpoint == wanted) return;
    stop_adapter(running->second);
    adapters.erase(running);
  }
  if (!wanted) return;
  const auto* contexts = credentials();
  if (!contexts) return;
  if (!io) io = net::http::loop::start("kubelets");
  const kubelet_connection to{*wanted, io, wanted->verify ? contexts->verifying : contexts->insecure};
  const kubelet::kubelet_actor handle = self->spawn<caf::monitored>(stock_kubelet, to);
  adapters.emplace(node, adapter{*wanted, handle});
  directory::offer(directory, roles::kubelet_of(node), handle);
}

void stock_nodes_state::reconcile_all() {
  std::set<std::string> names;
  for (const auto& node : nodes)
    names.emplace(node->name());
  for (const auto& [node, each] : adapters)
    names.insert(node);
  for (const auto& node : names)
    reconcile(node);
}

stock_nodes_actor::behavior_type stock_nodes(stock_nodes_state::self_pointer self,
                                             const directory::directory_actor& directory, stock_nodes_config config) {
  auto& s = self->state;
  s.directory = directory;
  s.config = std::move(config);
  const dependencies needs(self, directory);
  needs.follow("nodes");
  needs.subscribe(roles::membership);
  self->set_down_handler([&s](caf::down_msg& down) {
    if (std::erase_if(s.adapters, [&](const auto& each) { return each.second.handle.address() == down.source; }) > 0)
      s.reconcile_all();
  });
  tell_state(self, [&s] {
    return api::json::object{{"nodes", listed(s.adapters, [](auto& each) { return api::json::value(each.first); })}};
  });
  return {
      [&s](changed_atom, const shared<informer::update>& update) {
        informer::apply(s.nodes, *update);
        if (update->replace) return s.reconcile_all();
        for (const auto& change : update->changes)
          s.reconcile(std::string((change.after ? change.after : change.before)->name()));
      },
      [&s](nodes_atom, const shared<node_list>& members) {
        s.members = members;
        s.reconcile_all();
      },
  };
}

} // namespace troupe::actors::outbound
