#include "policies/apiserver/warnings/parts.hpp"
#include <fmt/format.h>

/// Services and what has addresses.
namespace troupe::policies::warnings {

namespace {

constexpr std::string_view hints = "service.kubernetes.io/topology-aware-hints",
                           topology = "service.kubernetes.io/topology-mode";

void about_ips(texts& out, const field_path& at, const json::array* ips) {
  for_each_string(ips, [&](std::size_t i, std::string_view ip) { about_ip(out, at[i], ip); });
}

void about_balancer(texts& out, const json::object& body) {
  constexpr field_path at("status.loadBalancer.ingress");
  for_each(api::array_at(body, {"status", "loadBalancer", "ingress"}),
           [&](std::size_t i, const json::object& entry) { about_ip(out, at[i], api::string_at(entry, {"ip"})); });
}

} // namespace

void about_service(texts& out, const json::object& body) {
  if (auto* annotations = api::object_at(body, {"metadata", "annotations"});
      annotations && annotations->contains(hints))
    out.push_back(fmt::format("annotation {} is deprecated, please use {} instead", hints, topology));
  auto* spec = api::object_at(body, {"spec"});
  if (!spec) return;
  constexpr field_path addresses("spec.clusterIPs"), outside("spec.externalIPs"), balancer("spec.loadBalancerIP"),
      sources("spec.loadBalancerSourceRanges");
  auto type = api::string_at(*spec, {"type"}), ip = api::string_at(*spec, {"clusterIP"}),
       balancer_ip = api::string_at(*spec, {"loadBalancerIP"});
  auto* external = api::array_at(*spec, {"externalIPs"});
  bool has_external = external && !external->empty(), headless = type == "ClusterIP" && ip == "None",
       elsewhere = type == "ExternalName";
  if (!ip.empty() && ip != "None") about_ips(out, addresses, api::array_at(*spec, {"clusterIPs"}));
  if (headless) {
    if (!balancer_ip.empty()) out.emplace_back("spec.loadBalancerIP is ignored for headless services");
    if (has_external) out.emplace_back("spec.externalIPs is ignored for headless services");
    if (api::string_at(*spec, {"sessionAffinity"}, "None") != "None")
      out.emplace_back("spec.SessionAffinity is ignored for headless services");
  }
  about_ips(out, outside, external);
  if (has_external && !headless && !elsewhere)
    out.emplace_back("spec.externalIPs is deprecated and may no longer be implemented in some clusters");
  about_ip(out, balancer, balancer_ip);
  for_each_string(api::array_at(*spec, {"loadBalancerSourceRanges"}),
                  [&](std::size_t i, std::string_view cidr) { about_cidr(out, sources[i], cidr); });
  if (elsewhere && has_external) out.emplace_back(R"(spec.externalIPs is ignored when spec.type is "ExternalName")");
  if (!elsewhere && !api::string_at(*spec, {"externalName"}).empty())
    out.emplace_back(R"(spec.externalName is ignored when spec.type is not "ExternalName")");
}

void about_endpoints(texts& out, const json::object& body) {
  constexpr field_path subsets("subsets");
  for_each(api::array_at(body, {"subsets"}), [&](std::size_t i, const json::object& subset) {
    auto one = subsets[i];
    for (std::string_view list : {"addresses", "notReadyAddresses"}) {
      auto all = one / list;
      for_each(api::array_at(subset, {list}), [&](std::size_t k, const json::object& address) {
        auto at = all[k];
        about_ip(out, at / "ip", api::string_at(address, {"ip"}));
      });
    }
  });
}

void about_slice(texts& out, const json::object& body, bool creates) {
  constexpr field_path endpoints("endpoints");
  if (creates && api::string_at(body, {"addressType"}) == "FQDN")
    out.emplace_back("spec.addressType: FQDN endpoints are deprecated");
  for_each(api::array_at(body, {"endpoints"}), [&](std::size_t i, const json::object& endpoint) {
    auto at = endpoints[i];
    about_ips(out, at / "addresses", api::array_at(endpoint, {"addresses"}));
  });
}

void about_network_policy(texts& out, const json::object& body) {
  constexpr field_path spec_at("spec");
  for (auto [direction, peers] : {std::pair<std::string_view, std::string_view>{"ingress", "from"}, {"egress", "to"}}) {
    auto rules = spec_at / direction;
    for_each(api::array_at(body, {"spec", direction}), [&, peers = peers](std::size_t i, const json::object& rule) {
      auto one = rules[i];
      auto all = one / peers;
      for_each(api::array_at(rule, {peers}), [&](std::size_t k, const json::object& peer) {
        auto* block = api::object_at(peer, {"ipBlock"});
        if (!block) return;
        auto peer_at = all[k];
        auto at = peer_at / "ipBlock";
        auto except = at / "except";
        about_cidr(out, at / "cidr", api::string_at(*block, {"cidr"}));
        for_each_string(api::array_at(*block, {"except"}),
                        [&](std::size_t n, std::string_view cidr) { about_cidr(out, except[n], cidr); });
      });
    });
  }
}

texts about_status(const api::group_version_kind& kind, const json::object& body) {
  texts out;
  if (kind.kind == "Service" || kind.kind == "Ingress") about_balancer(out, body);
  if (kind.kind != "Pod") return out;
  constexpr field_path pods("status.podIPs"), hosts("status.hostIPs");
  auto all = [&](const field_path& at, std::string_view list) {
    for_each(api::array_at(body, {"status", list}), [&](std::size_t i, const json::object& entry) {
      auto one = at[i];
      about_ip(out, one / "ip", api::string_at(entry, {"ip"}));
    });
  };
  all(pods, "podIPs");
  all(hosts, "hostIPs");
  return out;
}

} // namespace troupe::policies::warnings
