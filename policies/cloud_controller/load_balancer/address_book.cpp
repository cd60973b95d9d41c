#include "policies/cloud_controller/load_balancer/address_book.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/proxy/interface/routes.hpp"
#include "policies/text/address_span.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace troupe::policies::load_balancer {

using services::any_ip;

namespace {

/// Unspecified, loopback, link-local, multicast and reserved addresses.
bool is_unusable(const services::address_span& span) {
  for (auto* text : {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3", "::/127", "fe80::/10", "ff00::/8"}) {
    const auto special = services::parse_span(text);
    if (special && (special->contains(span.first) || span.contains(special->first))) return true;
  }
  return false;
}

template <class Map> bool erase_uid(Map& all, std::string_view uid) { return all.erase(std::string(uid)) > 0; }

template <class Range> bool intersect(const Range& some, const Range& others) {
  return std::ranges::find_first_of(some, others) != some.end();
}

bool intersect(const std::set<port>& some, const std::set<port>& others) {
  return std::ranges::any_of(some, [&](auto& each) { return others.contains(each); });
}

/// The first address of the pool, in one family, that passes the test.
template <class Test> std::optional<any_ip> first_of(const address_pool& pool, bool v4, Test passes) {
  for (auto& span : pool) {
    if (services::is_ipv4(span.first) != v4) continue;
    for (auto address = span.first;; address = services::next_address(address)) {
      if (passes(address)) return address;
      if (address == span.last) break;
    }
  }
  return std::nullopt;
}

bool has_family(corev1::service service, text::ip_family family) {
  return services::primary_family_of(service) == family || service.spec().ip_families().size() > 1;
}

/// Returns the node's addresses in the families of the Service. Clients use the first, so it is the external one.
std::vector<std::string_view> addresses_for(corev1::service service, const api::json::value& node) {
  std::vector out{api::string_at(node, {"externalAddress"}), api::string_at(node, {"address"}),
                  api::string_at(node, {"secondaryAddress"})};
  // A Service that requests an internal address must not become public.
  if (const auto asked = service.spec().load_balancer_ip(); !asked.empty() && asked != out[0]) out[0] = {};
  std::erase_if(out, [&](auto address) { return address.empty() || !has_family(service, text::family_of(address)); });
  return out;
}

std::string_view address_annotation_of(corev1::service service) {
  return service.annotations()[address_request_of(service).source];
}

bool pool_contains(const address_pool& pool, const any_ip& address) {
  return std::ranges::any_of(pool, [&](const auto& span) { return span.contains(address); });
}

} // namespace

error_or<address_pool> parse_pool(std::string_view list) {
  address_pool out;
  for (auto text : services::comma_separated(list)) {
    auto span = services::parse_span(text);
    if (!span)
      return failure(fmt::format(
          "\"{}\" is not an address, range or CIDR, such as 192.168.1.240-192.168.1.250 or 192.168.1.240/28", text));
    if (is_unusable(*span))
      return failure(fmt::format("\"{}\" has addresses that other hosts cannot connect to", text));
    const auto second = services::next_address(span->first);
    if (text.find('/') != text.npos && second < span->last) {
      span->first = second;
      if (services::is_ipv4(span->last)) --span->last.back();
    }
    out.push_back(*span);
  }
  return out;
}

address_book::claim address_book::claim_of(corev1::service service) {
  claim out{.service = service.key()};
  for (const auto each : service.spec().ports())
    out.ports.insert({std::string(services::port_protocol(each)), each.port()});
  out.sharing = address_request_of(service).sharing_key;
  if (out.sharing.empty() || !services::keeps_client_addresses(service)) return out;
  // The one node that has the address needs endpoints of all who share it.
  std::set<std::string> terms;
  for (const auto& [key, value] : service.spec().selector())
    terms.insert(fmt::format("{}={}", key, value));
  out.sharing += fmt::format("\n{}\n{}", service.ns(), fmt::join(terms, ","));
  return out;
}

bool address_book::clash(const claim& one, const claim& other) {
  if (one.on_nodes && other.on_nodes) return intersect(one.ports, other.ports);
  if (!intersect(one.addresses, other.addresses)) return false;
  return intersect(one.ports, other.ports) ||
         (!one.on_nodes && !other.on_nodes && (one.sharing.empty() || one.sharing != other.sharing));
}

void address_book::observe(corev1::service service) {
  auto now = claim_of(service);
  for (const auto entry : services::ingress_of(service)) {
    if (auto address = services::parse_any_ip(entry.ip())) now.addresses.push_back(*address);
    const services::served_ports served(entry);
    std::erase_if(now.ports, [&](auto& p) { return !served.contains(p.protocol, p.number); });
  }
  now.on_nodes =
      !services::is_announced(service) && service.spec().load_balancer_class().value_or(builtin_class) == builtin_class;
  if (const auto annotation = address_annotation_of(service);
      !annotation.empty() && services::is_announced(service) && held_by(service.uid()) == nullptr)
    inherited_requests_.emplace(service.uid(), annotation);
  if (auto before = seen_.find(service.uid()); before != seen_.end()) {
    if (before->second == now) return;
    seen_.erase(before);
    wake_waiting();
  }
  if (!now.addresses.empty()) seen_.emplace(service.uid(), std::move(now));
}

void address_book::forget(std::string_view uid) {
  release(uid);
  if (erase_uid(seen_, uid)) wake_waiting();
}

void address_book::release(std::string_view uid) {
  erase_uid(waiting_, uid);
  erase_uid(inherited_requests_, uid);
  if (erase_uid(granted_, uid)) wake_waiting();
}

void address_book::reserve(std::set<any_ip> addresses, std::set<std::int64_t> ports) {
  if (addresses == member_addresses_ && ports == member_ports_) return;
  member_addresses_ = std::move(addresses);
  member_ports_ = std::move(ports);
  for (auto& [uid, each] : granted_)
    woken_.insert(each.service);
  wake_waiting();
}

void address_book::set_gateway_ports(std::map<std::int64_t, std::string> protocols) {
  if (std::exchange(gateway_ports_, std::move(protocols)) != gateway_ports_) wake_waiting();
}

void address_book::wake_waiting() {
  for (auto& [uid, service] : std::exchange(waiting_, {}))
    woken_.insert(service);
}

std::set<api::object_key> address_book::take_woken() { return std::exchange(woken_, {}); }

const address_book::claim* address_book::held_by(std::string_view uid) const {
  for (auto* all : {&granted_, &seen_})
    if (auto found = all->find(uid); found != all->end()) return &found->second;
  return nullptr;
}

std::vector<const address_book::claim*> address_book::rivals_of(std::string_view uid) const {
  std::vector<const claim*> out;
  auto* own = held_by(uid);
  for (auto& [other, each] : granted_)
    if (other != uid) out.push_back(&each);
  for (auto& [other, each] : seen_)
    if (other != uid && !granted_.contains(other) && !(own && clash(*own, each))) out.push_back(&each);
  return out;
}

error_or<> address_book::check_reserved_ports(const claim& wanted, const api::json::array& nodes) const {
  auto cluster_ports = member_ports_;
  for (auto& node : nodes)
    cluster_ports.insert(api::int_at(node, {"kubeletPort"}));
  for (auto& [protocol, number] : wanted.ports) {
    const bool tcp = protocol == "TCP";
    const std::string_view user = tcp && cluster_ports.contains(number) ? "is in use by the cluster itself"
                                                                        : services::fixed_port_use(tcp, number);
    if (!user.empty())
      return failure(
          fmt::format("port {}/{} of the nodes {}; choose another, or start the cluster with --load-balancer-pool",
                      number, protocol, user));
  }
  return {};
}

/// A Service that had the port before the first Ingress keeps it. Otherwise anyone who may create an Ingress could take
/// the ports from another ingress controller.
error_or<> address_book::check_ingress_ports(corev1::service service, const api::json::array& nodes) const {
  std::set<std::int64_t> in_use;
  for (auto& node : nodes)
    if (auto* ports = api::array_at(node, {"ingressPorts"}))
      for (auto& each : *ports)
        if (each.is_int64()) in_use.insert(each.get_int64());
  auto* own = held_by(service.uid());
  for (const auto each : service.spec().ports()) {
    const auto number = each.port();
    if (services::port_protocol(each) != "TCP" || !in_use.contains(number)) continue;
    if (own && own->on_nodes && own->ports.contains({"TCP", number})) continue;
    // A Gateway passes the requests that it has no route for to the Ingresses. Its node port cannot be forged.
    auto gateway = gateway_ports_.find(each.node_port());
    if (gateway != gateway_ports_.end() &&
        ((gateway->second == "HTTP" && number != 443) || (gateway->second == "HTTPS" && number != 80)))
      continue;
    return failure(fmt::format("port {}/TCP of the nodes serves Ingresses; choose another, or start the cluster with "
                               "--load-balancer-pool",
                               number));
  }
  return {};
}

error_or<address_book::claim> address_book::from_nodes(corev1::service service, const api::json::array& nodes) const {
  auto wanted = claim_of(service);
  wanted.on_nodes = true;
  if (auto usable = check_reserved_ports(wanted, nodes); !usable) return failure(usable.error());
  if (auto usable = check_ingress_ports(service, nodes); !usable) return failure(usable.error());
  const auto asked = service.spec().load_balancer_ip();
  for (bool with_endpoints : {true, false}) {
    if (!wanted.addresses.empty()) break;
    for (auto& node : nodes) {
      if (api::bool_at(node, {"hollow"}) || !api::bool_at(node, {"ready"})) continue;
      if (api::bool_at(node, {"noGateways"}) && service.labels().contains(services::node_proxy_label)) continue;
      const auto own = addresses_for(service, node);
      if (!asked.empty() && std::ranges::count(own, asked) == 0) continue;
      if (with_endpoints && api::int_at(node, {"endpoints"}) == 0) continue;
      for (const auto text : own)
        if (const auto address = services::parse_any_ip(text); address &&
                                                               wanted.addresses.size() < node_addresses_max &&
                                                               std::ranges::count(wanted.addresses, *address) == 0)
          wanted.addresses.push_back(*address);
    }
  }
  if (wanted.addresses.empty())
    return tl::unexpected(asked.empty() ? std::string("no node that runs containers is ready to receive its traffic")
                                        : fmt::format("loadBalancerIP {} is not the address of a ready node, and "
                                                      "the cluster has no --load-balancer-pool",
                                                      asked));
  for (auto* rival : rivals_of(service.uid()))
    if (clash(wanted, *rival)) {
      auto taken = std::ranges::find_if(wanted.ports, [&](auto& p) { return rival->ports.contains(p); });
      return failure(fmt::format("port {}/{} of the nodes is taken by the Service {}; choose another, or start "
                                 "the cluster with --load-balancer-pool",
                                 taken->number, taken->protocol, rival->service.text()));
    }
  return wanted;
}

/// Earlier releases ignore the annotations, and an upgrade must not change an address that clients use.
bool address_book::defers_request(corev1::service service, const address_pool& pool) const {
  const auto* own = held_by(service.uid());
  if (own == nullptr || !inherited_requests_.contains(service.uid())) return false;
  return std::ranges::all_of(own->addresses, [&](const auto& each) { return pool_contains(pool, each); }) &&
         std::ranges::any_of(address_request_of(service).addresses, [&](auto each) {
           return std::ranges::count(own->addresses, services::parse_any_ip(each).value_or(any_ip())) == 0;
         });
}

error_or<address_book::claim> address_book::from_pool(corev1::service service, const address_pool& pool,
                                                      const api::json::array& nodes) const {
  auto wanted = claim_of(service);
  auto of_nodes = member_addresses_;
  for (auto& node : nodes)
    for (const auto* key : {"address", "secondaryAddress"})
      if (auto address = services::parse_any_ip(api::string_at(node, {key}))) of_nodes.insert(*address);
  std::vector<any_ip> preferred;
  if (auto* own = held_by(service.uid())) preferred = own->addresses;
  std::multimap<any_ip, const claim*> users;
  for (auto* rival : rivals_of(service.uid()))
    for (auto& address : rival->addresses) {
      users.emplace(address, rival);
      if (!wanted.sharing.empty() && rival->sharing == wanted.sharing) preferred.push_back(address);
    }
  auto is_free = [&](const any_ip& address) {
    auto [from, to] = users.equal_range(address);
    return !of_nodes.contains(address) && std::all_of(from, to, [&](auto& user) {
      return !wanted.sharing.empty() && wanted.sharing == user.second->sharing &&
             !intersect(wanted.ports, user.second->ports);
    });
  };
  const auto request = defers_request(service, pool) ? address_request() : address_request_of(service);
  for (const auto text : request.addresses) {
    auto asked = services::parse_any_ip(text);
    if (!asked || !pool_contains(pool, *asked))
      return failure(fmt::format("{} {:.60} is not in the pool", request.source, text));
    if (auto user = users.find(*asked); !is_free(*asked))
      return failure(fmt::format("{} {} is in use by {}", request.source, text,
                                 user == users.end() ? "a node" : "the Service " + user->second->service.text()));
    preferred.insert(preferred.begin(), *asked);
  }
  for (bool v4 : {true, false}) {
    // An IPv4 Service can also have an IPv6 address. Its connections are relayed, which hides the client.
    const bool native = has_family(service, v4 ? text::ip_family::ipv4 : text::ip_family::ipv6);
    if (!native && (v4 || services::keeps_client_addresses(service))) continue;
    auto kept = std::ranges::find_if(
        preferred, [&](auto& a) { return services::is_ipv4(a) == v4 && pool_contains(pool, a) && is_free(a); });
    if (auto address = kept != preferred.end() ? *kept : first_of(pool, v4, is_free))
      wanted.addresses.push_back(*address);
    else if (v4 && first_of(pool, v4, [](auto&) { return true; }))
      break;
  }
  if (wanted.addresses.empty()) return failure("the pool has no free address for it");
  for (const auto text : request.addresses)
    if (std::ranges::count(wanted.addresses, services::parse_any_ip(text).value_or(any_ip())) == 0)
      return failure(fmt::format("{} {} cannot be used: a Service gets one address for each of its ipFamilies",
                                 request.source, text));
  return wanted;
}

/// What the Service has stays unless it must not have that either.
api::json::object address_book::refuse(corev1::service service, const api::json::array& nodes, const std::string& why) {
  api::json::object out{{"error", why}, {"final", true}};
  auto* own = held_by(service.uid());
  if (own && ((own->on_nodes && !check_reserved_ports(*own, nodes)) ||
              std::ranges::any_of(rivals_of(service.uid()), [own](auto* rival) { return clash(*own, *rival); }))) {
    out["ingress"] = api::json::array();
    release(service.uid());
  }
  waiting_.insert_or_assign(std::string(service.uid()), service.key());
  return out;
}

api::json::object address_book::ensure(const api::json::object& request) {
  const corev1::service service = api::object_at(request, {"service"});
  auto* nodes = api::array_at(request, {"nodes"});
  if (!service || !nodes) return {{"error", "the request has no service or no nodes"}, {"final", true}};
  if (const auto inherited = inherited_requests_.find(service.uid());
      inherited != inherited_requests_.end() && inherited->second != address_annotation_of(service))
    inherited_requests_.erase(inherited);
  auto pool = pool_;
  // A control-plane node that was started without the pool must not take addresses from their users.
  if (auto* own = held_by(service.uid()); pool.empty() && own && !own->on_nodes)
    for (auto& address : own->addresses)
      pool.push_back({address, address});
  auto found = pool.empty() ? from_nodes(service, *nodes) : from_pool(service, pool, *nodes);
  if (!found) return refuse(service, *nodes, found.error().message());
  erase_uid(waiting_, service.uid());
  if (auto* own = held_by(service.uid()); own && *own != *found) wake_waiting();
  granted_.insert_or_assign(std::string(service.uid()), *found);
  api::json::array ports, ingress;
  for (auto& each : found->ports)
    ports.push_back(api::json::object{{"port", each.number}, {"protocol", each.protocol}});
  for (auto& address : found->addresses)
    ingress.push_back(api::json::object{{"ip", services::to_text(address)}, {"ports", ports}});
  api::json::object out{{"ingress", std::move(ingress)}, {"announce", !found->on_nodes}};
  if (const auto warning = ignored_annotations(service, !pool.empty()); !warning.empty()) out["warning"] = warning;
  if (defers_request(service, pool))
    out["warning"] = fmt::format("the Service keeps its address, although the annotation {} requests another one; to "
                                 "move it, set spec.loadBalancerIP, or remove the annotation and add it again",
                                 address_request_of(service).source);
  return out;
}

namespace {

constexpr std::string_view address_annotations[] = {"metallb.io/loadBalancerIPs", "metallb.universe.tf/loadBalancerIPs",
                                                    "kube-vip.io/loadbalancerIPs", "lbipam.cilium.io/ips",
                                                    "io.cilium/lb-ipam-ips"};
constexpr std::string_view sharing_annotations[] = {sharing_annotation, "metallb.io/allow-shared-ip",
                                                    "metallb.universe.tf/allow-shared-ip",
                                                    "lbipam.cilium.io/sharing-key"};
constexpr std::string_view pool_annotations[] = {"metallb.io/address-pool", "metallb.universe.tf/address-pool"};

} // namespace

address_request address_request_of(corev1::service service) {
  address_request out{.addresses = services::comma_separated(service.spec().load_balancer_ip())};
  for (const auto key : address_annotations)
    if (out.addresses.empty()) out = {key, services::comma_separated(service.annotations()[key])};
  for (const auto key : sharing_annotations)
    if (out.sharing_key.empty()) out.sharing_key = service.annotations()[key];
  return out;
}

std::string ignored_annotations(corev1::service service, bool has_pool) {
  const auto request = address_request_of(service);
  std::string out;
  const auto ignore = [&](std::string_view key, std::string_view reason) {
    if (!service.annotations()[key].empty())
      out += fmt::format("{}the annotation {} is ignored, because {}", out.empty() ? "" : "; ", key, reason);
  };
  for (const auto key : address_annotations) {
    if (!has_pool)
      ignore(key, "the cluster has no address pool; run 'troupe config set load-balancer-pool=RANGE'");
    else if (services::comma_separated(service.annotations()[key]) != request.addresses)
      ignore(key, fmt::format("{} takes precedence", request.source));
  }
  for (const auto key : pool_annotations)
    if (request.addresses.empty())
      ignore(key, "pools have no names; request an address with metallb.io/loadBalancerIPs");
  return out;
}

} // namespace troupe::policies::load_balancer
