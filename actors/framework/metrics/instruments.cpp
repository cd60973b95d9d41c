#include "actors/framework/metrics/instruments.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include <algorithm>

namespace troupe::actors::metrics {

namespace {

void erase_expired(auto& members) {
  std::erase_if(members, [](auto& each) { return each.second.one.expired() && each.second.many.expired(); });
}

/// Also cleans up now and then, for a process whose metrics are never scraped.
auto& entry_in(auto& members, label_list labels) {
  constexpr std::size_t cleanup_interval = 128;
  if (members.size() % cleanup_interval == 0) erase_expired(members);
  return members[std::move(labels)];
}

} // namespace

void histogram::observe(double seconds) noexcept {
  auto at = std::lower_bound(bounds_.begin(), bounds_.end(), seconds) - bounds_.begin();
  counts_[static_cast<std::size_t>(at)].fetch_add(1, std::memory_order_relaxed);
  sum_.fetch_add(std::max(seconds, 0.0), std::memory_order_relaxed);
}

std::vector<std::uint64_t> histogram::counts() const {
  std::vector<std::uint64_t> out;
  for (auto& c : counts_)
    out.push_back(c.load(std::memory_order_relaxed));
  return out;
}

double histogram::sum() const noexcept { return sum_.load(std::memory_order_relaxed); }

instruments& instruments::instance() {
  static instruments all;
  return all;
}

std::shared_ptr<cell> instruments::count(const family& of, label_list labels) {
  std::lock_guard guard(mutex_);
  auto& g = all_[of.name];
  g.what = of;
  auto& e = entry_in(g.members, std::move(labels));
  auto out = e.one.lock();
  if (!out) e.one = out = std::make_shared<cell>(0);
  if (of.permanent) e.retained = out;
  return out;
}

std::shared_ptr<histogram> instruments::measure(const family& of, label_list labels, std::vector<double> bounds) {
  std::lock_guard guard(mutex_);
  auto& g = all_[of.name];
  g.what = of;
  auto& e = entry_in(g.members, std::move(labels));
  auto out = e.many.lock();
  if (!out) e.many = out = std::make_shared<histogram>(std::move(bounds));
  if (of.permanent) e.retained = out;
  return out;
}

void instruments::show_as(const family& of, label_list labels, const std::shared_ptr<histogram>& what) {
  std::lock_guard guard(mutex_);
  auto& g = all_[of.name];
  g.what = of;
  entry_in(g.members, std::move(labels)).many = what;
}

std::string instruments::page(std::string_view prefix) const {
  policies::metrics::exposition out;
  std::lock_guard guard(mutex_);
  for (auto& [name, g] : all_) {
    if (!name.starts_with(prefix)) continue;
    out.family(g.what.name, g.what.type, g.what.help);
    erase_expired(g.members);
    for (auto& [labels, e] : g.members) {
      const policies::metrics::labels by(labels.begin(), labels.end());
      if (auto one = e.one.lock()) out.add(by, static_cast<double>(one->load(std::memory_order_relaxed)));
      if (auto many = e.many.lock()) out.histogram(by, many->bounds(), many->counts(), many->sum());
    }
  }
  return std::move(out).text();
}

} // namespace troupe::actors::metrics
