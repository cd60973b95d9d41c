#include "policies/framework/tracing/recent_activity.hpp"
#include "policies/framework/tracing/latency.hpp"
#include <algorithm>
#include <functional>
#include <set>
#include <string_view>
#include <utility>

namespace troupe::policies::inspection {

void recent_activity::advance(std::int64_t now_ns) {
  const auto current = now_ns / period_ns;
  if (current <= period_number_) return;
  periods_.front() = std::exchange(periods_.back(), {});
  if (current > period_number_ + 1) periods_.front() = {};
  period_number_ = current;
  handled_in_period_ = 0;
}

void recent_activity::type_counts::increment(std::size_t position) {
  constexpr std::uint32_t saturated = (1U << 24) - 1;
  const auto wanted = static_cast<std::uint8_t>(position);
  for (auto each = buckets.begin(); each != buckets.end(); ++each) {
    if (each->step != wanted) continue;
    if (static_cast<std::uint32_t>(each->count) < saturated) ++each->count;
    // Frequent steps move to the front, which shortens the search.
    if (each != buckets.begin() && each->count > std::prev(each)->count) std::iter_swap(each, std::prev(each));

    return;
  }
  if (buckets.empty()) buckets.reserve(6); // Short-lived actors should allocate only once.
  buckets.push_back({wanted, 1});
}

recent_activity::type_counts& recent_activity::type_entry(const char* type) {
  constexpr std::size_t distinct_max = 48;
  auto& entries = periods_.back().types;
  for (auto& entry : entries)
    if (entry.type == type) return entry;
  if (entries.size() <= distinct_max) entries.push_back({.type = entries.size() < distinct_max ? type : "(other)"});
  return entries.back();
}

sender_counts& recent_activity::sender_entry(std::uint64_t sender, const char* kind, std::uint32_t process) {
  constexpr std::size_t individual_max = 32, distinct_max = 128;
  auto& entries = periods_.back().senders;
  for (auto& entry : entries)
    if (entry.sender == sender && entry.process == process && (sender != 0 || process != 0 || entry.kind == kind))
      return entry;
  if (sender != 0 && entries.size() >= individual_max) return sender_entry(0, kind, process);
  if (entries.size() < distinct_max)
    entries.push_back({.sender = sender, .kind = process == 0 ? kind : "", .process = process});
  else if (entries.size() == distinct_max)
    entries.push_back({.process = sender_counts::any_process});
  return entries.back();
}

void recent_activity::add(const handled_message& message, std::uint64_t receiver) {
  advance(message.started_ns + message.handler_ns);
  const auto queue_ns = static_cast<std::uint64_t>(message.queue_ns);
  const auto handler_ns = static_cast<std::uint64_t>(message.handler_ns);
  auto& counts = type_entry(message.type);
  counts.queue_max_ns = std::max(counts.queue_max_ns, queue_ns);
  counts.handler_max_ns = std::max(counts.handler_max_ns, handler_ns);
  counts.busy_ns += handler_ns;
  counts.increment(latency_step(queue_ns));
  counts.increment(latency_steps + latency_step(handler_ns));
  if (message.sender != receiver || message.sender_process != 0) {
    auto& from = sender_entry(message.sender, message.sender_kind, message.sender_process);
    // `add_bytes` creates entries without a kind.
    if (from.sender == message.sender && from.process == message.sender_process) from.kind = message.sender_kind;
    ++from.count;
    from.queue_ns += queue_ns;
    from.last_type = message.type;
  }
  // Watching an actor must not overwrite its history.
  if (std::string_view(message.sender_kind) == "inspector") return;
  // Only busy actors get a long history, which keeps an idle node small.
  const std::size_t capacity = ++handled_in_period_ > 100 ? 32 : 8;
  if (ring_.empty()) ring_.reserve(4);
  if (ring_next_ == ring_.size() && ring_.size() < capacity) ring_.emplace_back();
  if (ring_next_ == ring_.size()) ring_next_ = 0;
  ring_[ring_next_++] = message;
}

void recent_activity::add_bytes(std::uint64_t sender, std::uint32_t process, std::uint64_t bytes) {
  sender_entry(sender, "", process).bytes += bytes;
}

message_timing recent_activity::timing_of(const std::string* only_type) const {
  message_timing out;
  latency_counts queued{}, handled{};
  for (const auto& part : periods_)
    for (const auto& entry : part.types) {
      if (only_type && *only_type != entry.type) continue;
      out.queue_max_ns = std::max(out.queue_max_ns, entry.queue_max_ns);
      out.handler_max_ns = std::max(out.handler_max_ns, entry.handler_max_ns);
      out.busy_ns += entry.busy_ns;
      for (const auto each : entry.buckets) {
        const std::size_t position = each.step;
        (position < latency_steps ? queued : handled)[position % latency_steps] += each.count;
      }
    }
  for (const auto count : handled)
    out.count += count;
  const auto estimate = [](const latency_counts& counts, double share, std::uint64_t longest) {
    const auto bound = percentile(counts, share);
    // The last step has no upper bound.
    return bound == latency_bound(latency_steps - 1) ? longest : std::min(bound, longest);
  };
  out.queue_p50_ns = estimate(queued, 0.5, out.queue_max_ns);
  out.queue_p99_ns = estimate(queued, 0.99, out.queue_max_ns);
  out.handler_p50_ns = estimate(handled, 0.5, out.handler_max_ns);
  out.handler_p99_ns = estimate(handled, 0.99, out.handler_max_ns);
  return out;
}

message_timing recent_activity::total() const { return timing_of(nullptr); }

std::vector<type_timing> recent_activity::by_type() const {
  std::set<std::string> names;
  for (const auto& part : periods_)
    for (const auto& entry : part.types)
      names.insert(entry.type);
  std::vector<type_timing> out;
  out.reserve(names.size());
  for (const auto& name : names)
    out.push_back({name, timing_of(&name)});
  std::ranges::sort(out, std::greater<>(), [](const type_timing& each) { return each.timing.delay_ns(); });
  return out;
}

std::vector<sender_counts> recent_activity::senders() const {
  std::vector<sender_counts> out;
  for (const auto& part : periods_)
    out.insert(out.end(), part.senders.begin(), part.senders.end());
  return out;
}

std::vector<handled_message> recent_activity::last_messages() const {
  auto out = ring_;
  std::rotate(out.begin(), out.begin() + ring_next_, out.end());
  return out;
}

} // namespace troupe::policies::inspection
