#include "policies/cloud_controller/load_balancer/address_election.hpp"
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

} // namespace troupe::policies::load_balancer
