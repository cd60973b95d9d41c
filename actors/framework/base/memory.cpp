#include "actors/framework/base/memory.hpp"
#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace troupe::actors {

std::string memory_budget::source() const {
  const std::scoped_lock lock(mutex_);
  return source_;
}

std::size_t memory_budget::share(std::size_t divisor, std::size_t least, std::size_t most) const noexcept {
  return std::max<std::uint64_t>(least, std::min<std::uint64_t>(limit() / divisor, most));
}

memory_budget::restriction_list memory_budget::restrictions() const {
  if (!restricted_) return nullptr;
  const std::scoped_lock lock(mutex_);
  return restrictions_;
}

policies::capacity::data_size memory_budget::data() const {
  policies::capacity::data_size sum;
  const std::scoped_lock lock(mutex_);
  for (const auto* usage : types_) {
    const std::scoped_lock type_lock(usage->mutex_);
    sum += usage->total_;
  }
  return sum;
}

policies::capacity::namespace_sizes memory_budget::data_by_namespace() const {
  policies::capacity::namespace_sizes sums;
  const std::scoped_lock lock(mutex_);
  for (const auto* usage : types_) {
    const std::scoped_lock type_lock(usage->mutex_);
    for (const auto& [ns, size] : usage->namespaces_)
      sums[ns] += size;
  }
  return sums;
}

policies::capacity::data_size memory_budget::data_of(std::string_view type, std::string_view ns) const {
  policies::capacity::data_size sum;
  const std::scoped_lock lock(mutex_);
  for (const auto* usage : types_) {
    if (usage->type_ != type) continue;
    const std::scoped_lock type_lock(usage->mutex_);
    if (const auto found = usage->namespaces_.find(ns); found != usage->namespaces_.end()) sum += found->second;
  }
  return sum;
}

void memory_budget::set_limit(std::uint64_t bytes, std::string source) {
  const std::scoped_lock lock(mutex_);
  limit_ = bytes;
  source_ = std::move(source);
}

void memory_budget::set_used(std::uint64_t bytes, pressure_level level) noexcept {
  used_ = bytes;
  pressure_ = level;
}

void memory_budget::set_restrictions(restriction_list list) {
  const std::scoped_lock lock(mutex_);
  restrictions_ = std::move(list);
  restricted_ = restrictions_ != nullptr;
}

void memory_budget::on_growth(std::int64_t bytes, std::function<void()> wake) {
  const std::scoped_lock lock(mutex_);
  wake_ = std::move(wake);
  until_wake_ = bytes;
}

void memory_budget::count_growth(std::int64_t bytes) {
  const auto left = until_wake_.fetch_sub(bytes, std::memory_order_relaxed);
  if (left <= 0 || left > bytes) return;
  std::unique_lock lock(mutex_);
  const auto wake = std::exchange(wake_, nullptr);
  lock.unlock();
  if (wake) wake();
}

std::vector<std::string> memory_budget::suspended_types() const {
  const std::scoped_lock lock(mutex_);
  const std::set<std::string> distinct(suspended_.begin(), suspended_.end());
  return {distinct.begin(), distinct.end()};
}

bool memory_budget::is_suspended(const std::string& type) const {
  if (!has_suspended_) return false;
  const std::scoped_lock lock(mutex_);
  return suspended_.contains(type);
}

void cache_guard::attach(std::shared_ptr<memory_budget> budget, std::string type) {
  if (policies::capacity::may_suspend(type)) budget_ = std::move(budget);
  type_ = std::move(type);
}

bool cache_guard::admits(std::size_t bytes) { return !budget_ || allowance_.admits(budget_->reading(), bytes); }

void cache_guard::begin_load(std::size_t held_bytes, instant now) {
  load_began_ = now;
  if (budget_) allowance_.begin_load(budget_->reading(), held_bytes, is_suspended_);
}

bool cache_guard::admits_load(std::size_t loaded_bytes) {
  return !budget_ || allowance_.admits_load(budget_->reading(), loaded_bytes);
}

std::chrono::nanoseconds cache_guard::suspend(instant now) {
  constexpr std::chrono::nanoseconds shortest = std::chrono::seconds(10), longest = std::chrono::minutes(10);
  // Failed loads should take only a tenth of the time of a slow disk or link.
  if (std::exchange(is_suspended_, true))
    return std::clamp<std::chrono::nanoseconds>(10 * (now - load_began_), shortest, longest);
  const std::scoped_lock lock(budget_->mutex_);
  budget_->suspended_.insert(type_);
  budget_->has_suspended_ = true;
  return shortest;
}

void cache_guard::share_suspension() {
  if (!budget_ || is_suspended_) return;
  const std::scoped_lock lock(budget_->mutex_);
  is_suspended_ = budget_->suspended_.contains(type_);
  if (is_suspended_) budget_->suspended_.insert(type_);
}

void cache_guard::resume() {
  if (!std::exchange(is_suspended_, false)) return;
  const std::scoped_lock lock(budget_->mutex_);
  budget_->suspended_.erase(budget_->suspended_.find(type_));
  budget_->has_suspended_ = !budget_->suspended_.empty();
}

type_usage::type_usage(std::shared_ptr<memory_budget> budget, std::string type)
    : budget_(std::move(budget)), type_(std::move(type)) {
  const std::scoped_lock lock(budget_->mutex_);
  budget_->types_.push_back(this);
}

type_usage::~type_usage() {
  const std::scoped_lock lock(budget_->mutex_);
  std::erase(budget_->types_, this);
}

void type_usage::add(std::string_view ns, std::size_t stored_bytes, bool resident) {
  const auto bytes = static_cast<std::int64_t>(stored_bytes);
  change(ns, {1, bytes, resident ? bytes : 0});
  budget_->count_growth(bytes);
}

void type_usage::remove(std::string_view ns, std::size_t stored_bytes, bool resident) {
  const auto bytes = static_cast<std::int64_t>(stored_bytes);
  change(ns, {-1, -bytes, resident ? -bytes : 0});
}

void type_usage::clear() {
  const std::scoped_lock lock(mutex_);
  total_ = {};
  namespaces_.clear();
}

void type_usage::change(std::string_view ns, const policies::capacity::data_size& difference) {
  const std::scoped_lock lock(mutex_);
  total_ += difference;
  auto found = namespaces_.find(ns);
  if (found == namespaces_.end()) found = namespaces_.try_emplace(std::string(ns)).first;
  found->second += difference;
  if (found->second.objects == 0) namespaces_.erase(found);
}

namespace {

struct account_registry {
  std::mutex mutex;
  std::set<const memory_account::counters*> accounts;
};

/// It is never destroyed, because static objects can hold accounts.
account_registry& process_accounts() {
  static auto* registry = new account_registry;
  return *registry;
}

} // namespace

struct memory_account::counters {
  counters(std::string owner, std::string type) : key(std::move(owner), std::move(type)) {
    const std::scoped_lock lock(process_accounts().mutex);
    process_accounts().accounts.insert(this);
  }
  ~counters() {
    const std::scoped_lock lock(process_accounts().mutex);
    process_accounts().accounts.erase(this);
  }

  std::pair<std::string, std::string> key;
  std::atomic<std::int64_t> bytes{0}, items{0};
};

memory_account::memory_account(std::string owner, std::string type)
    : counters_(std::make_shared<counters>(std::move(owner), std::move(type))) {}

void memory_account::set(std::size_t bytes, std::size_t items) const noexcept {
  if (!counters_) return;
  counters_->bytes.store(static_cast<std::int64_t>(bytes), std::memory_order_relaxed);
  counters_->items.store(static_cast<std::int64_t>(items), std::memory_order_relaxed);
}

void memory_account::add(std::int64_t bytes, std::int64_t items) const noexcept {
  if (!counters_) return;
  counters_->bytes.fetch_add(bytes, std::memory_order_relaxed);
  counters_->items.fetch_add(items, std::memory_order_relaxed);
}

std::vector<memory_entry> memory_accounts() {
  std::map<std::pair<std::string, std::string>, std::pair<std::int64_t, std::int64_t>> sums;
  const std::scoped_lock lock(process_accounts().mutex);
  for (const auto* account : process_accounts().accounts) {
    auto& [bytes, items] = sums[account->key];
    bytes += account->bytes;
    items += account->items;
  }
  std::vector<memory_entry> entries;
  entries.reserve(sums.size());
  for (const auto& [key, sum] : sums)
    entries.push_back({key.first, key.second, sum.first, sum.second});
  return entries;
}

} // namespace troupe::actors
