#include "policies/apiserver/routing/destination.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::routing {

namespace {

namespace json = api::json;

/// A TCP port of a service or a slice for which `wanted` holds; null pointer if there is none.
template <class Test> const json::value* tcp_port(const json::object& in, Test wanted) {
  auto& ports = api::list_at(in, {"ports"});
  auto found = std::ranges::find_if(
      ports, [&](auto& p) { return api::string_at(p, {"protocol"}, "TCP") == "TCP" && wanted(p); });
  return found == ports.end() ? nullptr : &*found;
}

void add_ready_ends(const api::object& slice, std::string_view port_name, std::vector<service_end>& out) {
  auto* port = tcp_port(slice.body(), [&](auto& p) { return api::string_at(p, {"name"}) == port_name; });
  if (!port) return;
  for (auto& endpoint : api::list_at(slice.body(), {"endpoints"})) {
    auto* addresses = api::array_at(endpoint, {"addresses"});
    if (!api::bool_at(endpoint, {"conditions", "ready"}, true) || !addresses || addresses->empty()) continue;
    service_end end{std::string(addresses->front().as_string()),
                    static_cast<std::uint16_t>(api::int_at(*port, {"port"}))};
    if (api::string_at(endpoint, {"targetRef", "kind"}) == "Pod") {
      end.pod = api::string_at(endpoint, {"targetRef", "name"});
      end.pod_uid = api::string_at(endpoint, {"targetRef", "uid"});
      end.node = api::string_at(endpoint, {"nodeName"});
    }
    out.push_back(std::move(end));
  }
}

} // namespace

std::string destination::text() const {
  return url.empty() ? fmt::format("https://{}:{}{}", server_name(), port, path) : url;
}

destination destination_of(const json::object* client) {
  destination out;
  if (!client) return out;
  out.url = api::string_at(*client, {"url"});
  out.ns = api::string_at(*client, {"service", "namespace"});
  out.service = api::string_at(*client, {"service", "name"});
  out.path = api::string_at(*client, {"service", "path"});
  out.port = api::int_at(*client, {"service", "port"}, out.port);
  out.authorities = text::decode_base64(api::string_at(*client, {"caBundle"})).value_or("");
  return out;
}

destination destination_of(const api::object& api_service) {
  auto out = destination_of(&api_service.spec());
  out.unverified = api::bool_at(api_service.spec(), {"insecureSkipTLSVerify"});
  out.as_front_proxy = true;
  return out;
}

tl::expected<std::vector<service_end>, unreachable> ends_of(const destination& to, const api::object_table& services,
                                                            const api::object_table& slices) {
  auto refuse = [&](std::string reason, std::string_view before, std::string_view after) {
    return tl::unexpected(
        unreachable{std::move(reason), fmt::format(R"({}service/{} in "{}"{})", before, to.service, to.ns, after)});
  };
  auto service = services.find({to.ns, to.service});
  if (!service) return refuse("ServiceNotFound", "", " is not present");
  if (api::string_at(service->spec(), {"type"}) == "ExternalName")
    return std::vector{service_end{std::string(api::string_at(service->spec(), {"externalName"})),
                                   static_cast<std::uint16_t>(to.port)}};
  auto* port = tcp_port(service->spec(), [&](auto& p) { return api::int_at(p, {"port"}) == to.port; });
  if (!port) return refuse("ServicePortError", "", fmt::format(" is not listening on port {}", to.port));
  std::vector<service_end> out;
  bool any = false;
  for (auto slice = slices.from(to.ns); slice != slices.end() && (*slice)->ns() == to.ns; ++slice) {
    if (api::string_at((*slice)->labels(), {"kubernetes.io/service-name"}) != to.service) continue;
    any = true;
    add_ready_ends(**slice, api::string_at(*port, {"name"}), out);
  }
  if (!any) return refuse("EndpointsNotFound", "cannot find endpointslices for ", "");
  if (out.empty())
    return refuse("MissingEndpoints", "endpointslices for ",
                  fmt::format(R"( have no addresses with port name "{}")", api::string_at(*port, {"name"})));
  return out;
}

} // namespace troupe::policies::routing
