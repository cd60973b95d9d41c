#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/sessions/proxy_session.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/pipeline/route.hpp"
#include <fmt/format.h>

/// From the path of a request to the address that it leads to.
namespace troupe::actors::apiserver {

namespace routing = policies::routing;

namespace {

/// The path up to the proxy, as it came: what is behind it has its own rules.
std::size_t own_size(std::string_view path, bool namespaced) {
  std::size_t at = 0;
  for (int segments = namespaced ? 7 : 5; segments > 0 && at != path.npos; --segments)
    at = path.find('/', at + 1);
  return std::min(at, path.size());
}

constexpr std::string_view kubelet_port = "10250";

} // namespace

void proxy_session_state::open() {
  auto& c = config.session.request.what;
  std::string_view path = config.session.exchange->request.path;
  auto own = own_size(path, c.resource != "nodes");
  prefix = path.substr(0, own);
  target = path.substr(own);
  auto kind = c.resource.substr(0, c.resource.size() - 1);
  auto asked = routing::split_proxy_name(c.name);
  if (!asked) return fail(api::bad_request(fmt::format("invalid {} request \"{}\"", kind, c.name)));
  secure = asked->secure();
  start_task(resolve(*asked));
}

task<> proxy_session_state::resolve(routing::proxy_name asked) {
  const auto& resource = config.session.request.what.resource;
  try {
    if (resource == "pods")
      co_await find_pod(asked);
    else if (resource == "services")
      co_await find_service(asked);
    else
      co_await find_node(asked);
  } catch (const status_error& error) {
    fail(error.status);
  } catch (const request_error& error) {
    fail(api::internal_error(text_of(error.cause())));
  }
}

task<object_handle> proxy_session_state::read(const char* type, const std::string& object_name) {
  const auto& cache = config.caches[type];
  if (!cache) throw status_error{api::service_unavailable(fmt::format("the cache of {} is not ready", type))};
  const auto& s = config.session;
  const auto ns = s.request.what.resource == "nodes" ? std::string() : s.request.what.ns;
  auto found = co_await watch_cache::client(self->core(), cache, s.context->read_timeout).get(ns, object_name, -1);
  if (!found) throw status_error{api::not_found({"", type}, object_name)};
  co_return found;
}

task<> proxy_session_state::find_pod(const routing::proxy_name& asked) {
  const auto pod = co_await read("pods", asked.name);
  const auto to = routing::proxy_address_of_pod(*pod, asked);
  if (!to) co_return fail(to.error());
  co_await reach(*to);
}

task<> proxy_session_state::find_service(const routing::proxy_name& asked) {
  const auto& s = config.session;
  std::string port_name = asked.port;
  // Endpoints have the names of a Service's ports, but not their numbers.
  if (!asked.port.empty() && asked.port.find_first_not_of("0123456789") == std::string::npos) {
    const auto service = co_await read("services", asked.name);
    const auto port = routing::port_name_of(*service, asked);
    if (!port) co_return fail(port.error());
    port_name = *port;
  }
  const auto endpoints = co_await read("endpoints", asked.name);
  const auto addresses = routing::proxy_addresses_of(*endpoints, port_name, s.context->env->random()());
  const watch_cache::client pods(self->core(), config.caches["pods"], s.context->read_timeout);
  for (const auto& to : addresses) {
    const auto pod = co_await pods.get(s.request.what.ns, to.pod, 0);
    if (!pod || !routing::has_address(*pod, to.ip)) continue;
    co_await reach(to);
    co_return;
  }
  fail(api::service_unavailable(fmt::format("no endpoints available for service \"{}\"", s.request.what.name)));
}

task<> proxy_session_state::find_node(const routing::proxy_name& asked) {
  const auto node = co_await read("nodes", asked.name);
  const auto own = corev1::node(*node).status().daemon_endpoints().kubelet_endpoint().port();
  if (asked.port.empty() || asked.port == kubelet_port || asked.port == std::to_string(own)) {
    co_await answer_for_kubelet(node);
    co_return;
  }
  auto to = routing::proxy_address_of_node(*node, asked);
  if (!to) co_return fail(to.error());
  to->pod = asked.name;
  co_await reach(*to, true);
}

/// What the kubelet itself answers takes the way of its messages: nobody needs a route to its port.
task<> proxy_session_state::answer_for_kubelet(const object_handle& node) {
  auto& s = config.session;
  if (s.exchange->request.method != "GET") co_return fail(policies::pipeline::method_refused());
  auto& query = s.exchange->request.query;
  auto page_target = (target.empty() ? "/" : target) + (query.empty() ? "" : "?" + query);
  constexpr auto find_timeout = caf::timespan{std::chrono::seconds(6)};
  kubelet::kubelet_actor provider;
  try {
    provider =
        co_await directory::client(self->core(), s.directory, find_timeout).find(roles::kubelet_of(node->name()));
    const kubelet::kubelet_client pages(self->core(), provider, s.context->read_timeout);
    const auto response = co_await pages.read_page(page_target);
    const auto& [code, type, text] = response;
    s.exchange->responder.respond(static_cast<int>(code), answer_headers(type), text);
    self->quit();
  } catch (const request_error& error) {
    fail_to_reach(provider ? text_of(error.cause()) : "the kubelet of this node is not connected");
  }
}

} // namespace troupe::actors::apiserver
