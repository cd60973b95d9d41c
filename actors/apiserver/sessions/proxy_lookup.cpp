#include "actors/apiserver/sessions/proxy_session.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/node/kubelet.hpp"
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
  if (c.resource == "pods") return find_pod(*asked);
  if (c.resource == "services") return find_service(*asked);
  find_node(*asked);
}

void proxy_session_state::read(const char* type, const std::string& name, on_object then) {
  auto& cache = config.caches[type];
  if (!cache) return fail(api::service_unavailable(fmt::format("the cache of {} is not ready", type)));
  auto& s = config.session;
  auto ns = s.request.what.resource == "nodes" ? std::string() : s.request.what.ns;
  self->request(cache, s.context->read_timeout, read_atom::value, ns, name, std::int64_t{-1})
      .then(
          [=, this](const object_handle& found) {
            if (!found) return fail(api::not_found({"", type}, name));
            then(found);
          },
          [this](caf::error& e) { fail(api::internal_error(text_of(e))); });
}

void proxy_session_state::find_pod(const routing::proxy_name& asked) {
  read("pods", asked.name, [=, this](const object_handle& pod) {
    auto to = routing::proxy_address_of_pod(*pod, asked);
    to ? reach(*to) : fail(to.error());
  });
}

void proxy_session_state::find_service(const routing::proxy_name& asked) {
  // A name of a port is the same in the endpoints; a number is the service's own.
  if (asked.port.empty() || asked.port.find_first_not_of("0123456789") != std::string::npos)
    return find_endpoints(asked, asked.port);
  read("services", asked.name, [=, this](const object_handle& service) {
    auto port = routing::port_name_of(*service, asked);
    port ? find_endpoints(asked, *port) : fail(port.error());
  });
}

void proxy_session_state::find_endpoints(const routing::proxy_name& asked, const std::string& port_name) {
  read("endpoints", asked.name, [=, this](const object_handle& endpoints) {
    try_addresses(routing::proxy_addresses_of(*endpoints, port_name, config.session.context->env->random()()));
  });
}

void proxy_session_state::try_addresses(std::vector<routing::proxy_address> left) {
  if (left.empty())
    return fail(api::service_unavailable(
        fmt::format("no endpoints available for service \"{}\"", config.session.request.what.name)));
  auto to = std::move(left.front());
  left.erase(left.begin());
  auto& s = config.session;
  self->request(config.caches["pods"], s.context->read_timeout, read_atom::value, s.request.what.ns, to.pod,
                std::int64_t{0})
      .then(
          [=, this](const object_handle& pod) {
            if (pod && routing::has_address(*pod, to.ip)) return reach(to);
            try_addresses(left);
          },
          [this](caf::error& e) { fail(api::internal_error(text_of(e))); });
}

void proxy_session_state::find_node(const routing::proxy_name& asked) {
  read("nodes", asked.name, [=, this](const object_handle& node) {
    auto own = api::int_at(node->status(), {"daemonEndpoints", "kubeletEndpoint", "Port"});
    if (asked.port.empty() || asked.port == kubelet_port || asked.port == std::to_string(own))
      return answer_for_kubelet(node);
    auto to = routing::proxy_address_of_node(*node, asked);
    if (!to) return fail(to.error());
    to->pod = asked.name;
    reach(*to, true);
  });
}

/// What the kubelet itself answers takes the way of its messages: nobody needs a route to its port.
void proxy_session_state::answer_for_kubelet(const object_handle& node) {
  auto& s = config.session;
  if (s.exchange->request.method != "GET") return fail(policies::pipeline::method_refused());
  auto& query = s.exchange->request.query;
  auto page = (target.empty() ? "/" : target) + (query.empty() ? "" : "?" + query);
  constexpr auto find_timeout = caf::timespan{std::chrono::seconds(6)};
  self->request(s.directory, find_timeout, lookup_atom::value, "kubelet/" + std::string(node->name()))
      .then(
          [=, this](const caf::strong_actor_ptr& player) {
            self->request(caf::actor_cast<kubelet::kubelet_actor>(player), config.session.context->read_timeout,
                          read_atom::value, page)
                .then(
                    [this](std::uint32_t code, const std::string& type, const std::string& text) {
                      config.session.exchange->responder.respond(static_cast<int>(code), answer_headers(type), text);
                      self->quit();
                    },
                    [this](caf::error& e) { fail_to_reach(text_of(e)); });
          },
          [this](caf::error&) { fail_to_reach("the kubelet of this node is not connected"); });
}

} // namespace troupe::actors::apiserver
