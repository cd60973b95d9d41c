#include "tools/chaos/app/endpoint_check.hpp"
#include "net/http/target.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include "tools/chaos/app/run_clock.hpp"
#include "tools/chaos/app/sampler.hpp"
#include "tools/troupe/master.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos::app {

namespace {

bool has_entry(const api::json::array& list, std::string_view field, std::string_view value) {
  return std::ranges::any_of(list, [&](const auto& each) { return api::string_at(each, {field}) == value; });
}

bool has_service_address(const api::json::object& service, const std::string& host) {
  const auto& balancers = api::list_at(service, {"status", "loadBalancer", "ingress"});
  return has_entry(balancers, "ip", host) || has_entry(balancers, "hostname", host) ||
         std::ranges::count(api::strings_at(service, {"spec", "clusterIPs"}), host) > 0 ||
         std::ranges::count(api::strings_at(service, {"spec", "externalIPs"}), host) > 0;
}

bool is_node_host(const target_cluster& cluster, const std::string& host) {
  if (host == "localhost" || host == "127.0.0.1") return true;
  const auto nodes = cluster.client().get("/api/v1/nodes");
  if (!nodes && nodes.error().code == 403) return true; // The node port alone must identify the Service.
  return std::ranges::any_of(objects_at(unwrap(nodes), "items"), [&](const auto& node) {
    return has_entry(api::list_at(node, {"status", "addresses"}), "address", host);
  });
}

/// Returns 0 if the slice does not serve that port of the Service.
std::uint16_t endpoint_port(const api::json::object& service, const api::json::object& slice, std::int64_t port) {
  for (const auto& own : api::list_at(service, {"spec", "ports"}))
    for (const auto& target : api::list_at(slice, {"ports"}))
      if (api::int_at(own, {"port"}) == port && api::string_at(own, {"protocol"}) == "TCP" &&
          api::string_at(own, {"name"}) == api::string_at(target, {"name"}))
        return static_cast<std::uint16_t>(api::int_at(target, {"port"}));
  return 0;
}

std::string first_probe_error(const sampler& requests) {
  while (requests.probes(0).empty())
    if (requests.is_broken() || !wait_until(now_ms() + 20))
      throw command_error("cannot probe " + requests.wanted().target);
  return requests.probes(0).front().error;
}

} // namespace

checked_service::checked_service(const target_cluster& cluster, model::check wanted, const std::string& default_ns)
    : cluster_(cluster), wanted_(std::move(wanted)) {
  const auto url = net::http::parse_url(wanted_.target);
  if (wanted_.type != model::check_type::http || !url) return;
  if (const auto [ns, name] = model::service_of(url->host, default_ns); !name.empty()) {
    const auto found = cluster.client().get(fmt::format("/api/v1/namespaces/{}/services/{}", ns, name));
    if (found || (found.error().code != 404 && found.error().code != 403)) {
      service_ = unwrap(found);
      port_ = url->port;
      return;
    }
    if (found.error().code == 403)
      fmt::print(stderr, "Warning: cannot check each endpoint of {}: {}\n", url->host, found.error().message);
  }
  find_by_address(url->host, url->port, default_ns);
}

void checked_service::find_by_address(const std::string& host, std::uint16_t port, const std::string& default_ns) {
  const auto all = cluster_.client().get("/api/v1/services");
  const auto services = !all && all.error().code == 403
                            ? cluster_.list(fmt::format("/api/v1/namespaces/{}/services", default_ns))
                            : objects_at(unwrap(all), "items");
  for (const auto& service : services)
    for (const auto& each : api::list_at(service, {"spec", "ports"})) {
      if (api::string_at(each, {"protocol"}) != "TCP") continue;
      if ((api::int_at(each, {"port"}) == port && has_service_address(service, host)) ||
          (api::int_at(each, {"nodePort"}) == port && is_node_host(cluster_, host))) {
        service_ = service;
        port_ = api::int_at(each, {"port"});
        return;
      }
    }
}

bool checked_service::is_sticky() const {
  return api::string_at(service_, {"spec", "sessionAffinity"}) == "ClientIP" ||
         api::string_at(service_, {"spec", "internalTrafficPolicy"}) == "Local" ||
         api::string_at(service_, {"spec", "externalTrafficPolicy"}) == "Local" ||
         api::find(service_, {"spec", "trafficDistribution"}) ||
         api::find(service_, {"metadata", "annotations", "service.kubernetes.io/topology-mode"});
}

std::map<std::string, std::string> checked_service::endpoints() const {
  std::map<std::string, std::string> out;
  if (service_.empty()) return out;
  const auto path = fmt::format("/apis/discovery.k8s.io/v1/namespaces/{}/endpointslices",
                                api::string_at(service_, {"metadata", "namespace"}));
  const auto labels = fmt::format("kubernetes.io/service-name={}", api::string_at(service_, {"metadata", "name"}));
  const auto families = api::strings_at(service_, {"spec", "ipFamilies"});
  for (const auto& slice : cluster_.list(path, labels)) {
    if (!families.empty() && api::string_at(slice, {"addressType"}) != families.front()) continue;
    const auto port = endpoint_port(service_, slice, port_);
    for (const auto& each : api::list_at(slice, {"endpoints"})) {
      if (port == 0 || !api::bool_at(each, {"conditions", "ready"})) continue;
      const auto address = text::join_host_port(api::strings_at(each, {"addresses"}).at(0), port);
      out[address] = api::string_at(each, {"targetRef", "name"}, address);
    }
  }
  return out;
}

std::set<std::string> checked_service::failures(const std::map<std::string, std::string>& targets) const {
  constexpr std::size_t parallel_max = 8;
  std::set<std::string> out;
  const auto url = net::http::parse_url(wanted_.target);
  if (!url) return out;
  auto direct = wanted_;
  direct.every_ms = direct.timeout_ms + 60'000; // One request is enough.
  if (direct.host.empty()) direct.host = url->host;
  for (auto next = targets.begin(); next != targets.end();) {
    std::map<std::string, sampler> batch;
    for (; next != targets.end() && batch.size() < parallel_max; ++next) {
      direct.target = fmt::format("{}://{}{}", url->tls ? "https" : "http", next->first, url->target);
      batch.try_emplace(next->first, cluster_, direct, std::string());
    }
    for (const auto& [address, requests] : batch)
      if (const auto error = first_probe_error(requests); !error.empty() && endpoints().contains(address))
        out.insert(
            fmt::format("the check \"{}\" fails on the endpoint {}: {}", wanted_.name, targets.at(address), error));
  }
  return out;
}

endpoint_watch::endpoint_watch(checked_service service, model::check wanted) : service_(std::move(service)) {
  wanted.every_ms = std::max<std::uint64_t>(wanted.every_ms, 1'000); // Each request starts a process.
  sampler_.emplace(std::move(wanted), [this] { return probe(); });
}

std::string endpoint_watch::probe() try {
  return text::join(service_.failures(service_.endpoints()), "; ");
} catch (const command_error& error) {
  error_ = error.what();
  return {};
}

std::string endpoint_watch::finish(std::int64_t origin_ms, const std::vector<model::event>& causes,
                                   const model::run_phases& phases) {
  auto& requests = sampler_.value();
  requests.stop();
  const auto result = evaluate(requests.wanted(), requests.probes(origin_ms), causes, phases);
  if (!result.exceeds_limit && error_.empty()) return {};
  return fmt::format("{}: its Service keeps each client on some pods, and the limits are not proven for all pods: {}",
                     result.name, result.exceeds_limit ? result.failure : error_);
}

} // namespace troupe::tools::chaos::app
