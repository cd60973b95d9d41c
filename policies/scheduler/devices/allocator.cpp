#include "policies/scheduler/devices/allocator.hpp"
#include "policies/scheduler/devices/request.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <span>

namespace troupe::policies::dra {

/// A device that one request could get, with what that would cost.
struct candidate {
  struct charge {
    api::quantity* left;
    api::quantity amount;
  };
  const device* what = nullptr;
  amounts consumed = {};
  std::vector<charge> capacity = {}; ///< Charged for each share.
  std::vector<charge> counters = {}; ///< Charged only for the device's first allocation.
};

/// The capacity of shareable devices and the counters of pools that remain during one search.
class device_budget {
public:
  explicit device_budget(const inventory& all) : all_(all) {}

  /// The error says why the device is unavailable, whatever else the search takes: "is in use".
  [[nodiscard]] error_or<candidate> price(const alternative& wanted, const device& d, amounts consumed);
  /// Changes nothing and returns false if too little remains.
  [[nodiscard]] bool take(const candidate& c);
  void give_back(const candidate& c);

private:
  struct balance {
    amounts initial, left;
  };
  balance& capacity_balance(const device& d);
  balance& counter_balance(const pool& p);
  static bool add_charges(std::vector<candidate::charge>& out, balance& from, const amounts& needed);

  const inventory& all_;
  std::map<const device*, balance> capacity_;
  std::map<const pool*, balance> counters_;
  std::map<const device*, int> takers_; ///< Counts only candidates with counters.
};

device_budget::balance& device_budget::capacity_balance(const device& d) {
  const auto [at, is_new] = capacity_.try_emplace(&d);
  auto& out = at->second;
  if (!is_new) return out;
  out.initial = capacity_of(d.spec, d.slice.driver());
  for (const auto& [name, amount] : all_.usage_of(d).consumed)
    out.initial[name] -= amount;
  out.left = out.initial;
  return out;
}

device_budget::balance& device_budget::counter_balance(const pool& p) {
  const auto [at, is_new] = counters_.try_emplace(&p);
  if (is_new) at->second.left = at->second.initial = all_.free_counters(p);
  return at->second;
}

bool device_budget::add_charges(std::vector<candidate::charge>& out, balance& from, const amounts& needed) {
  for (const auto& [name, amount] : needed) {
    if (amount > from.initial[name]) return false;
    out.push_back({&from.left[name], amount});
  }
  return true;
}

error_or<candidate> device_budget::price(const alternative& wanted, const device& d, amounts consumed) {
  const bool taken = all_.is_taken(d);
  if (!wanted.admin && taken && (!d.is_shareable() || all_.usage_of(d).exclusive > 0)) return failure("is in use");
  if (const auto taint = blocking_taint(wanted, all_.taints_of(d)))
    return failure(std::string("has a taint that is not tolerated: ").append(taint.key()));
  candidate out{&d, std::move(consumed)};
  if (wanted.admin) return out;
  if (d.is_shareable() && !add_charges(out.capacity, capacity_balance(d), out.consumed))
    return failure("has too little capacity left");
  if (d.counters.empty()) return out;
  auto needed = d.counters;
  if (taken) // Another share needs no more, but must not join a device whose counters are overcommitted.
    for (auto& counter : needed)
      counter.second = {};
  if (!add_charges(out.counters, counter_balance(*d.owner), needed))
    return failure("needs shared counters that are not available");
  return out;
}

bool device_budget::take(const candidate& c) {
  const auto fits = [](const candidate::charge& each) { return each.amount <= *each.left; };
  const auto pay = [](const candidate::charge& each) { *each.left -= each.amount; };
  if (!std::ranges::all_of(c.capacity, fits)) return false;
  if (!c.counters.empty()) {
    auto& takers = takers_[c.what];
    if (takers == 0 && !std::ranges::all_of(c.counters, fits)) return false;
    if (takers++ == 0) std::ranges::for_each(c.counters, pay);
  }
  std::ranges::for_each(c.capacity, pay);
  return true;
}

void device_budget::give_back(const candidate& c) {
  const auto refund = [](const candidate::charge& each) { *each.left += each.amount; };
  std::ranges::for_each(c.capacity, refund);
  if (!c.counters.empty() && --takers_[c.what] == 0) std::ranges::for_each(c.counters, refund);
}

// A depth-first search: request after request, of each its alternatives in order, of each the sets of devices in the
// order of the inventory. It goes back when a later request finds nothing.

namespace {

constexpr std::int64_t alternatives_max = 8;
/// The work for a candidate, and for each of its capacities and counters. It bounds their memory to about 40 MB.
constexpr std::size_t entry_work = 4;
/// Of all claims of a pod together; it bounds the depth of the search.
constexpr std::size_t pod_requests_max = 256, pod_devices_max = 1024;

/// The values of an attribute as a set. A scalar is a set of one value.
struct attribute_values {
  std::string_view type; ///< "int" for both `int` and `ints`
  std::span<const json::value> values;

  [[nodiscard]] bool contains(std::string_view of_type, const json::value& value) const {
    return type == of_type && std::ranges::find(values, value) != values.end();
  }
};

/// `name` includes a domain. The result is empty if the device lacks the attribute.
attribute_values attribute_of(const device& d, std::string_view name) {
  const auto attributes = d.spec.attributes();
  const auto found = attributes[attributes.contains(name) ? name : short_name(name, d.slice.driver())];
  for (const auto& member : found.document()) {
    if (member.value().is_null()) continue;
    const std::string_view type = member.key();
    const auto* list = member.value().if_array();
    if (!list) return {type, {&member.value(), 1}};
    return {type.substr(0, type.size() - 1), {list->data(), list->size()}};
  }
  return {};
}

class device_search {
public:
  device_search(const std::vector<wanted_devices>& claims, const inventory& all, const target_node& node,
                std::uint64_t work_max, std::uint64_t& spent)
      : claims_(claims), budget_(all), node_(node), spent_(spent), limit_(spent + work_max), given_(claims.size()) {
    for (auto* p : all.pools_for(node.name))
      for (auto& d : p->devices) {
        if (!reaches(d)) continue;
        if (p->usable) devices_.push_back(&d);
        unsettled_ |= !p->usable;
      }
    // Devices that are ready at once come first.
    std::ranges::stable_partition(devices_, [](auto* d) { return d->spec.binding_conditions().empty(); });
    for (std::size_t i = 0; i < claims.size(); ++i)
      for (auto& ways : claims[i].requests)
        steps_.push_back({i, &ways, nullptr});
  }

  tl::expected<allocations, allocation_failure> run() {
    if (steps_.size() > pod_requests_max)
      return tl::unexpected(allocation_failure{
          fmt::format("the claims of a pod may have at most {} requests in total", pod_requests_max)});
    if (!meet(0)) return tl::unexpected(stopped_.value_or(allocation_failure{hindrance_}));
    allocations out;
    for (std::size_t i = 0; i < claims_.size(); ++i) {
      std::vector<const alternative*> chosen;
      for (auto& s : steps_) {
        if (s.claim != i) continue;
        chosen.push_back(s.chosen);
        if (s.ways->size() > 1) out.preference += alternatives_max - (s.chosen - s.ways->data());
      }
      out.of_claims.push_back(allocation_for(*claims_[i].claim, chosen, given_[i], node_.name));
    }
    return out;
  }

private:
  struct step {
    std::size_t claim;
    const std::vector<alternative>* ways;
    const alternative* chosen;
  };
  struct offer {
    std::vector<candidate> free;
    std::string lack; ///< why they do not suffice, whatever other requests take; empty: they may
  };

  bool reaches(const device& d) const {
    return d.node_selector ? node_.matches(d.node_selector) : d.all_nodes || d.node_name == node_.name;
  }

  bool goes_on() {
    if (++spent_ > limit_ && !stopped_)
      stopped_ = allocation_failure{"the search for devices took too long and was stopped"};
    return !stopped_;
  }

  std::string about(const step& s, std::string_view why) const {
    return fmt::format("claim {}, request {}: {}", claims_[s.claim].claim->name(), s.chosen->name, why);
  }

  bool is_selected(const step& s, const device& d) {
    if (d.described.is_null() && !s.chosen->selectors.empty()) d.described = describe_device(d.slice.driver(), d.spec);
    for (auto& each : s.chosen->selectors) {
      if (!goes_on()) return false;
      auto matches = each.matches(d.described, spent_);
      if (!matches) stopped_ = allocation_failure{about(s, "CEL runtime error: " + matches.error().message()), true};
      if (!matches || !*matches) return false;
    }
    return true;
  }

  /// Returns nothing if the device does not match the request's capacity.
  std::optional<amounts> capacity_for(const step& s, const device& d) {
    const auto requests = s.chosen->spec.capacity().requests();
    if (requests.empty() && !d.is_shareable()) return amounts();
    spent_ += entry_work * (requests.size() + d.spec.capacity().size());
    const auto twice = ambiguous_capacity(requests, d.slice.driver());
    if (twice.empty()) return consumed_capacity(requests, d.spec, d.slice.driver());
    stopped_ =
        allocation_failure{about(s, fmt::format("capacity {} is requested with and without its domain", twice)), true};
    return std::nullopt;
  }

  const offer& offer_for(const step& s) {
    auto& wanted = *s.chosen;
    auto [at, fresh] = offers_.try_emplace(&wanted);
    auto& out = at->second;
    if (!fresh) return out;
    std::string kept; // Why a device that matches is not to be had.
    for (auto* d : devices_) {
      if (!goes_on()) break;
      auto consumed = is_selected(s, *d) ? capacity_for(s, *d) : std::nullopt;
      if (!consumed) continue;
      spent_ += entry_work * (1 + d->counters.size());
      if (auto priced = budget_.price(wanted, *d, std::move(*consumed)))
        out.free.push_back(std::move(*priced));
      else
        kept = priced.error().message();
    }
    if (wanted.all ? !out.free.empty() && kept.empty() && !unsettled_ : out.free.size() >= wanted.count) return out;
    auto type = wanted.device_class->name();
    out.lack = !kept.empty()      ? fmt::format("a matching device of class {} {}", type, kept)
               : unsettled_       ? std::string("a pool of devices is incomplete or invalid")
               : out.free.empty() ? fmt::format("no device of class {} matches", type)
                                  : fmt::format("fewer than {} devices of class {} match", wanted.count, type);
    return out;
  }

  bool keeps_constraints(const step& s, const device& d) {
    for (const auto rule : resourcev1::resource_claim_spec(claims_[s.claim].claim->spec()).devices().constraints()) {
      const auto requests = rule.requests();
      if (!s.chosen->is_named_in(requests)) continue;
      const auto same = rule.match_attribute().value_or("");
      const auto name = same.empty() ? rule.distinct_attribute().value_or("") : same;
      const auto own = attribute_of(d, name);
      // A match needs one value that all other devices have. Distinct devices have no value in common.
      const auto satisfies = [&](const json::value& value) {
        return std::ranges::all_of(given_[s.claim], [&](const given_device& other) {
          ++spent_;
          if (!other.to->is_named_in(requests)) return true;
          const auto theirs = attribute_of(*other.what, name);
          spent_ += theirs.values.size() / 8;
          return theirs.contains(own.type, value) != same.empty();
        });
      };
      const bool holds =
          same.empty() ? std::ranges::all_of(own.values, satisfies) : std::ranges::any_of(own.values, satisfies);
      if (own.values.empty() || !holds) return false;
    }
    return true;
  }

  bool may_take(const step& s, const device& d) {
    if (d.is_shareable()) return keeps_constraints(s, d);
    spent_ += taken_ / 16;
    for (std::size_t i = 0; i <= s.claim; ++i)
      for (auto& other : given_[i])
        if (other.what == &d && (i == s.claim || (!other.to->admin && !s.chosen->admin))) return false;
    return keeps_constraints(s, d);
  }

  /// Takes `left` more of the devices from `from` on, and meets the requests behind it.
  bool take(std::size_t index, const std::vector<candidate>& free, std::size_t from, std::size_t left) {
    if (left == 0) return meet(index + 1);
    auto& s = steps_[index];
    for (auto i = from; i + left <= free.size() && goes_on(); ++i) {
      const auto& next = free[i];
      spent_ += (next.capacity.size() + next.counters.size()) / 4;
      if (!may_take(s, *next.what) || !budget_.take(next)) continue;
      given_[s.claim].push_back({s.chosen, next.what, &next.consumed});
      ++taken_;
      if (take(index, free, i + 1, left - 1)) return true;
      --taken_;
      budget_.give_back(next);
      given_[s.claim].pop_back();
    }
    return false;
  }

  bool meet(std::size_t index) {
    if (index == steps_.size()) return true;
    auto& s = steps_[index];
    for (auto& way : *s.ways) {
      if (!goes_on()) return false;
      s.chosen = &way;
      auto& [free, lack] = offer_for(s);
      auto count = way.all ? free.size() : way.count;
      bool fits = count <= results_max - given_[s.claim].size() && taken_ + count <= pod_devices_max;
      if (lack.empty() && fits && !stopped_ && take(index, free, 0, count)) return true;
      // Users are told of the furthest request that the search has come to.
      if (index < told_) continue;
      hindrance_ = about(s, !fits           ? "the request exceeds the device limit of a claim or pod"
                            : !lack.empty() ? std::string_view(lack)
                                            : "too few devices remain after the constraints and the other requests");
      told_ = &way == &s.ways->back() ? index + 1 : index;
    }
    return false;
  }

  const std::vector<wanted_devices>& claims_;
  device_budget budget_;
  const target_node& node_;
  std::uint64_t& spent_;
  std::uint64_t limit_;
  std::vector<std::vector<given_device>> given_; ///< by claim
  std::size_t taken_ = 0;                        ///< of all claims
  std::vector<const device*> devices_;           ///< that the node reaches
  bool unsettled_ = false;                       ///< it reaches more, of pools that cannot be used
  std::vector<step> steps_;
  std::map<const alternative*, offer> offers_;
  std::size_t told_ = 0; ///< requests before this one do not change `hindrance_` any more
  std::string hindrance_;
  std::optional<allocation_failure> stopped_;
};

} // namespace

tl::expected<allocations, allocation_failure> allocate(const std::vector<wanted_devices>& claims, const inventory& all,
                                                       const target_node& node, std::uint64_t work_max,
                                                       std::uint64_t& spent) {
  return device_search(claims, all, node, work_max, spent).run();
}

} // namespace troupe::policies::dra
