#include "policies/cloud_controller/load_balancer/announcements.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/services/host_ports.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/proxy/interface/routes.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::load_balancer {

namespace {

/// Announcements get lost, and some hosts take no second change of an entry within a second. The last repeats.
constexpr std::array<int, 6> announce_pauses_ms{0, 250, 1000, 1250, 1500, 30'000};

} // namespace

std::uint64_t score_of(std::uint64_t node, const services::any_ip& address) noexcept {
  for (auto byte : address) {
    node = (node ^ byte) * 0x9e3779b97f4a7c15;
    node ^= node >> 29;
  }
  return node;
}

void address_election::stand(const std::map<services::any_ip, candidacy>& addresses, instant now) {
  for (auto& [address, s] : seats_) {
    auto found = addresses.find(address);
    if (!s.held || (found != addresses.end() && found->second.rank)) continue;
    s.held = false;
    s.vacant = now + silence_max;
    pending_.dropped.push_back(address);
    pending_.released.push_back(address);
  }
  std::erase_if(seats_, [&](auto& each) { return !addresses.contains(each.first); });
  for (auto& [address, own] : addresses) {
    auto [at, fresh] = seats_.try_emplace(address);
    auto& s = at->second;
    if (fresh) s.vacant = own.alone && own.rank ? now : now + silence_max; // Somebody may hold it already.
    if (!s.own.rank) s.vacant = std::max(s.vacant, now);
    s.own = own;
  }
}

void address_election::heard(std::uint64_t node, const services::any_ip& address, bool released, instant now) {
  auto found = seats_.find(address);
  if (node == node_ || found == seats_.end()) return;
  auto& s = found->second;
  if (s.held && (released || score_of(node, address) < score_of(node_, address))) {
    // Neighbours may have learned the other one.
    s.announced = now;
    s.announcements = 0;
    return;
  }
  if (released) {
    if (s.holder == node) s.vacant = now;
    return;
  }
  if (std::exchange(s.held, false)) {
    pending_.dropped.push_back(address);
    pending_.released.push_back(address); // The other one may not have heard of this one, and announces again.
  }
  s.holder = node;
  s.vacant = now + silence_max;
}

std::optional<instant> address_election::due(const seat& s) {
  if (s.held) return s.announced + std::chrono::milliseconds(announce_pauses_ms[s.announcements]);
  if (!s.own.rank) return std::nullopt;
  const auto rank = static_cast<std::int64_t>(*s.own.rank);
  return s.vacant + rank_delay_max * rank / (rank + 2);
}

election_step address_election::turn(instant now) {
  auto out = std::exchange(pending_, {});
  for (auto& [address, s] : seats_) {
    auto at = due(s);
    if (!at || now < *at) continue;
    if (!s.held) {
      if (std::exchange(s.holder, 0) != 0 && now - *at > silence_max) {
        s.vacant = now + silence_max; // It is this process that stood still, and has yet to hear the holder.
        continue;
      }
      s.held = true;
      s.announcements = 0;
      out.taken.push_back(address);
    }
    s.announced = now;
    s.announcements = std::min(s.announcements + 1, announce_pauses_ms.size() - 1);
    out.announced.push_back(address);
  }
  if (out.taken.empty() && now < advertised_ + advertise_every) return out;
  for (auto& [address, s] : seats_)
    if (s.held) out.held.push_back(address);
  if (!out.held.empty()) advertised_ = now;
  return out;
}

std::optional<instant> address_election::next() const {
  std::optional<instant> out;
  auto sooner = [&out](std::optional<instant> at) {
    if (at && (!out || *at < *out)) out = at;
  };
  for (auto& [address, s] : seats_) {
    sooner(due(s));
    if (s.held) sooner(advertised_ + advertise_every);
  }
  return out;
}

bool address_election::holds(const services::any_ip& address) const {
  auto found = seats_.find(address);
  return found != seats_.end() && found->second.held;
}

namespace {

struct candidate {
  std::string_view name;
  std::uint64_t id = 0;
  bool ready = false;
  bool serves_gateways = true;
};

/// Keeps those that pass the test, unless none does.
template <class Test> void prefer(std::vector<candidate>& all, Test passes) {
  if (std::ranges::any_of(all, passes)) std::erase_if(all, [&](auto& each) { return !passes(each); });
}

void add_relayed(std::vector<relayed_port>& out, corev1::service service, corev1::load_balancer_ingress entry) {
  const auto targets = services::cluster_ips_of(service);
  const auto ports = service.spec().ports();
  if (targets.size() != 1 || targets[0].v6) return; // The Service proxy serves an IPv6 Service without a relay.
  const services::served_ports served(entry);
  const auto sources = services::source_ranges(service);
  // The Service proxy does not serve such a Service either, and reports it.
  if (sources && ports.size() * sources->size() > services::service_entries_max) return;
  for (const auto each : ports) {
    auto protocol = services::port_protocol(each);
    auto number = each.port();
    // The relay's socket would keep the port's server from listening on all addresses. The Service proxy reports it.
    if (protocol == "TCP" && !services::host_port_use(number).empty()) continue;
    if (protocol != "SCTP" && served.contains(protocol, number))
      out.push_back({protocol == "UDP", static_cast<std::uint16_t>(number), targets[0].v4(), sources});
  }
}

} // namespace

std::uint64_t speaker_id(std::string_view cluster_id, std::string_view node) noexcept {
  return schema::fingerprint(node, schema::fingerprint(cluster_id)) | std::uint64_t{1} << 63;
}

std::map<services::any_ip, announcement> announcements_of(const speaker_view& view) {
  std::map<services::any_ip, announcement> out;
  for (auto& service : view.services)
    for (const auto entry : services::ingress_of(*service))
      if (auto address = services::parse_any_ip(entry.ip())) {
        out[*address].services.push_back(service);
        if (!services::is_ipv4(*address)) add_relayed(out[*address].relayed, *service, entry);
      }
  if (out.empty()) return out;
  std::vector<candidate> usable;
  for (auto& node : view.nodes) {
    if (auto told = cloud::balancer_node(*node); told && !told->contains("hollow"))
      usable.push_back({node->name(), speaker_id(view.cluster_id, node->name()), api::bool_at(*told, {"ready"}),
                        !told->contains("noGateways")});
  }
  prefer(usable, [](auto& each) { return each.ready; });
  const auto self = speaker_id(view.cluster_id, view.node);
  for (auto& [address, what] : out) {
    auto candidates = usable;
    for (auto& service : what.services) {
      if (service->labels().contains(services::node_proxy_label))
        prefer(candidates, [](auto& each) { return each.serves_gateways; });
      if (!services::keeps_client_addresses(*service)) continue;
      auto counts = services::ready_endpoints_by_node(services::slices_of(view.slices, service->key()));
      prefer(candidates, [&](auto& each) { return counts.contains(each.name); });
    }
    if (std::ranges::count(candidates, view.node, &candidate::name) == 0) continue;
    const auto better = std::ranges::count_if(
        candidates, [self, &at = address](auto& each) { return score_of(each.id, at) > score_of(self, at); });
    what.own = {static_cast<std::size_t>(better), candidates.size() == 1};
  }
  return out;
}

candidacy vip_candidacy(const std::vector<cluster::node_record>& members, std::string_view cluster_id,
                        std::string_view node, const services::any_ip& address) {
  const auto score = [&](std::string_view name) { return score_of(speaker_id(cluster_id, name), address); };
  std::size_t better = 0, others = 0;
  for (const auto& member : members) {
    if (!member.has(cluster::component::apiserver) || member.name == node) continue;
    ++others;
    if (score(member.name) > score(node)) ++better;
  }
  return {better, !members.empty() && others == 0};
}

} // namespace troupe::policies::load_balancer
