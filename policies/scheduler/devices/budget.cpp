#include "policies/scheduler/devices/budget.hpp"
#include <algorithm>

namespace troupe::policies::dra {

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

} // namespace troupe::policies::dra
