#include "policies/cluster/join/discovery.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::joining {

namespace {

constexpr std::size_t addresses_max = 16, ca_shown = 12;

void add_new(std::vector<address>& to, const address& a) {
  if (to.size() < addresses_max && std::find(to.begin(), to.end(), a) == to.end()) to.push_back(a);
}

std::string counted(std::size_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

} // namespace

query_limit::verdict query_limit::judge(std::string_view nonce, queueing::instant now) {
  if (known_.contains(nonce)) return verdict::repeated;
  if (!all_.try_take(now)) return verdict::too_many;
  if (order_.size() >= remembered_max) {
    known_.erase(order_.front());
    order_.pop_front();
  }
  order_.emplace_back(nonce);
  known_.emplace(nonce);
  return verdict::answer;
}

bool sightings::add(const cluster_sighting& seen) {
  if (seen.addresses.empty()) return false;
  auto found = std::find_if(clusters_.begin(), clusters_.end(), [&](auto& c) { return c.ca == seen.ca; });
  if (found == clusters_.end()) {
    if (clusters_.size() >= clusters_max) return true; // Two are too many already.
    found = clusters_.insert(found, {seen.ca, seen.cluster, {}, {}});
  }
  add_new(found->own, seen.addresses.front());
  for (auto& each : seen.addresses) add_new(found->others, each);
  return true;
}

error_or<cluster_sighting> sightings::result() const {
  if (clusters_.size() > 1) {
    std::vector<std::string> names;
    for (auto& c : clusters_)
      names.push_back(fmt::format("{} at {} (CA {}…)", c.name, to_text(c.own.front()), c.ca.substr(0, ca_shown)));
    return failure(
        fmt::format("{} clusters respond to this discovery secret: {}; give each its own secret with 'troupe token "
                    "discovery-secret', or select one with --join and a join string from 'troupe token create'",
                    clusters_.size(), fmt::join(names, ", ")));
  }
  auto& c = clusters_.front();
  cluster_sighting out{c.ca, c.name, c.own};
  for (auto& each : c.others) add_new(out.addresses, each);
  return out;
}

std::string nobody_answers(const search_report& seen, std::chrono::seconds searched, std::uint16_t port) {
  if (seen.queries == 0)
    return "no interface of this host is up, has an IP address and supports multicast, which --discover needs; set "
           "up the network, or use --join with a join string from 'troupe token create'";
  std::vector<std::string> hints;
  if (seen.forged > 0)
    hints.push_back(fmt::format("received {} that {} signed with a different secret",
                                counted(seen.forged, "response", "responses"), seen.forged == 1 ? "was" : "were"));
  if (seen.other_version > 0)
    hints.push_back("a cluster with a different version of troupe responded: install that version");
  if (seen.stale + seen.malformed > 0)
    hints.push_back(fmt::format("ignored {} with stale or malformed content",
                                counted(seen.stale + seen.malformed, "datagram", "datagrams")));
  auto more = hints.empty() ? std::string() : fmt::format("; {}", fmt::join(hints, "; "));
  return fmt::format("no cluster on this network responded in {} s{}; check that a control-plane node is running on "
                     "the same LAN with the same discovery secret, that firewalls allow UDP port {} in both "
                     "directions, and that switches forward multicast to 239.255.84.82 or "
                     "ff02::7472:6f75 (IGMP snooping needs a "
                     "querier); or use --join with a join string from 'troupe token create'",
                     searched.count(), more, port);
}

} // namespace troupe::policies::joining
