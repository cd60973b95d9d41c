#include "net/link/send_queue.hpp"
#include <algorithm>
#include <mutex>
#include <set>
#include <utility>

namespace troupe::net::link {

namespace {

constexpr std::size_t chunk_overhead_bytes = 80;

struct congestion_table {
  std::mutex mutex;
  std::multiset<std::string> processes;
};

congestion_table& congestion() {
  static auto* const table = new congestion_table; // Never destroyed, because links can close while the process exits.
  return *table;
}

} // namespace

bool is_congested(const std::string& process) {
  const std::lock_guard guard(congestion().mutex);
  return congestion().processes.contains(process);
}

void send_queue::set_process(std::string process) {
  set_congested(false);
  process_ = std::move(process);
  set_congested(bytes_ > congested_bytes);
}

bool send_queue::push(chunk added, std::chrono::steady_clock::time_point now) {
  constexpr std::chrono::seconds burst_time{2};
  constexpr std::size_t share_min = 1U << 20;
  largest_frame_ = std::max(largest_frame_, static_cast<std::size_t>(added.unfinished));
  set_bytes(bytes_ + added.data.size() + chunk_overhead_bytes);
  chunks_.push_back(std::move(added));
  const auto share = std::max(share_min, limit() / std::max<std::size_t>(budget_->congested_queues, 1));
  if (budget_->used <= limit() || bytes_ <= share + largest_frame_) {
    exceeded_since_.reset();
    return true;
  }
  const auto since = exceeded_since_.value_or(now);
  exceeded_since_ = since;
  return now - since < burst_time && budget_->used <= 2 * limit() + largest_frame_;
}

send_queue::chunk send_queue::pop() {
  auto first = std::move(chunks_.front());
  chunks_.pop_front();
  set_bytes(bytes_ - first.data.size() - chunk_overhead_bytes);
  return first;
}

void send_queue::clear() {
  chunks_.clear();
  set_bytes(0);
}

void send_queue::set_bytes(std::size_t total) {
  budget_->used += total;
  budget_->used -= bytes_.exchange(total);
  if (total == 0) largest_frame_ = 0;
  set_congested(total > congested_bytes);
}

void send_queue::set_congested(bool value) {
  if (std::exchange(congested_, value) == value) return;
  auto& table = congestion();
  const std::lock_guard guard(table.mutex);
  if (value) {
    ++budget_->congested_queues;
    table.processes.insert(process_);
  } else {
    --budget_->congested_queues;
    table.processes.erase(table.processes.find(process_));
  }
}

} // namespace troupe::net::link
