#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/activation.hpp"
#include "actors/framework/base/memory.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/node_id.hpp>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <utility>

namespace troupe::tracing {

namespace {

constexpr std::int64_t span_ns(std::chrono::nanoseconds time) { return time.count(); }

/// An evicted cause counts as lost if it is younger than this, because its change may still be on its way.
constexpr auto cause_transit_ns = span_ns(std::chrono::seconds(5));
constexpr auto cause_retention_ns = span_ns(std::chrono::minutes(2));
constexpr std::size_t span_index_bytes = 144, cause_index_bytes = 64, max_removed_traces = 1'024;

} // namespace

/// A trace can evict those of lower rank. Peers are not trusted, so their traces cannot evict a local request's.
enum class trace_rank : std::uint8_t { ended_sample, sample, ended_request, remote_request, local_request };

struct span_ancestry {
  std::uint64_t id = 0, parent = 0;
  bool is_outside = false;
};

struct buffered_trace {
  trace_rank rank = trace_rank::sample;
  std::int64_t until_ns = 0;
  std::size_t bytes = 0;
  std::uint64_t dropped = 0;
  std::vector<std::uint64_t> positions{};
  std::vector<span_ancestry> ancestry{}; ///< Sorted by ID. It includes running spans.

  span_ancestry* find_ancestry(std::uint64_t id) {
    const auto found = std::ranges::lower_bound(ancestry, id, {}, &span_ancestry::id);
    return found != ancestry.end() && found->id == id ? &*found : nullptr;
  }

  [[nodiscard]] bool is_sampled() const { return rank == trace_rank::sample; }
  [[nodiscard]] trace_rank rank_at(std::int64_t now) const {
    if (now < until_ns) return rank;
    return is_sampled() ? trace_rank::ended_sample : trace_rank::ended_request;
  }
};

struct logged_cause {
  noted_cause noted{};
  std::int64_t at_ns = 0;
};

namespace {

struct tracing_registry {
  std::mutex mutex;
  /// A new system can have the address of a destroyed one, so the key includes the hash of the node ID.
  std::map<std::pair<const caf::actor_system*, std::size_t>, std::weak_ptr<span_buffer>> buffers;
  std::set<std::string, std::less<>> kinds;
  std::size_t local_kinds_left = 1'024, remote_kinds_left = 512;

  /// It is never destroyed, because I/O threads may send messages while the process exits.
  static tracing_registry& instance() {
    static auto* const registry = new tracing_registry;
    return *registry;
  }

  const char* intern(std::string_view kind, std::size_t& left, const char* fallback) {
    const std::lock_guard lock(mutex);
    if (const auto found = kinds.find(kind); found != kinds.end()) return found->c_str();
    if (left == 0 || kind.empty() || kind.size() > 64) return fallback;
    --left;
    return kinds.emplace(kind).first->c_str();
  }
};

} // namespace

struct span_buffer::tables {
  using trace_map = std::map<trace_id, buffered_trace>;

  std::mutex mutex;
  trace_map traces;
  std::map<std::uint64_t, span> spans;                     ///< By position
  std::deque<std::pair<trace_id, std::uint64_t>> removed;  ///< With the number of lost spans
  std::deque<logged_cause> sampled, requested;             ///< Separate, so that samples evict only each other
  std::multimap<std::uint64_t, logged_cause*> cause_index; ///< By key, oldest first
  std::uint64_t last_id = 0, last_position = 0;
  buffer_stats totals;
  std::size_t capacity_bytes = max_bytes;
  actors::memory_account account{"traces"};

  void remember_removed(trace_id id, std::uint64_t lost) {
    if (removed.size() >= max_removed_traces) removed.pop_back();
    removed.emplace_front(id, lost);
  }

  const std::uint64_t* lost_spans(trace_id id) const {
    for (const auto& each : removed)
      if (each.first == id) return &each.second;
    return nullptr;
  }

  trace_map::iterator remove(trace_map::iterator trace) {
    for (const auto position : trace->second.positions)
      spans.erase(position);
    totals.bytes -= trace->second.bytes;
    remember_removed(trace->first, trace->second.dropped + trace->second.positions.size());
    return traces.erase(trace);
  }

  bool evict_below(trace_rank rank, std::int64_t now) {
    const auto order = [now](const buffered_trace& trace) { return std::pair(trace.rank_at(now), trace.until_ns); };
    const auto victim = std::min_element(
        traces.begin(), traces.end(), [&](const auto& a, const auto& b) { return order(a.second) < order(b.second); });
    if (victim == traces.end() || victim->second.rank_at(now) >= rank) return false;
    if (now < victim->second.until_ns) ++totals.dropped_traces;
    remove(victim);
    return true;
  }

  buffered_trace* create(trace_id id, trace_rank rank, std::int64_t now, std::chrono::nanoseconds lifetime) {
    if (traces.size() < max_traces || evict_below(rank, now))
      return &traces.emplace(id, buffered_trace{rank, now + span_ns(lifetime)}).first->second;
    ++totals.dropped_traces;
    remember_removed(id, 1);
    return nullptr;
  }

  /// Returns null unless the trace is being recorded.
  buffered_trace* admit(const context& cause, std::int64_t now) {
    if (const auto found = traces.find(cause.trace); found != traces.end()) {
      if (now >= found->second.until_ns) return nullptr;
      return &found->second;
    }
    const auto lifetime = cause.sampled ? sampled_lifetime : requested_lifetime;
    if (!cause || cause.arrived_ns == 0 || now - cause.arrived_ns >= span_ns(lifetime) || lost_spans(cause.trace))
      return nullptr;
    return create(cause.trace, cause.sampled ? trace_rank::sample : trace_rank::remote_request, now, lifetime);
  }

  bool make_room(const buffered_trace& trace, std::size_t bytes, bool is_milestone, std::int64_t now) {
    // The last part is for milestones, so that a full trace still shows its results.
    const auto limit = trace.is_sampled() ? max_sampled_bytes : capacity_bytes / 2;
    if (trace.bytes + bytes > (is_milestone ? limit : limit - limit / 16)) return false;
    while (totals.bytes + bytes > capacity_bytes)
      if (!evict_below(trace.rank_at(now), now)) return false;
    return true;
  }

  void remove_oldest_cause(std::deque<logged_cause>& log, std::int64_t now) {
    const auto& oldest = log.front();
    if (!oldest.noted.cause) return log.pop_front(); // `take_causes` has removed it from the index.
    if (now - oldest.at_ns < cause_transit_ns) {
      ++totals.dropped_causes;
      if (const auto owner = traces.find(oldest.noted.cause.trace); owner != traces.end()) ++owner->second.dropped;
    }
    auto entry = cause_index.lower_bound(oldest.noted.key);
    while (entry->second != &oldest)
      ++entry;
    cause_index.erase(entry);
    log.pop_front();
  }
};

std::shared_ptr<span_buffer> span_buffer::of(caf::actor_system& system) {
  if (auto* own = state_of_thread().buffer; own && &own->system_ == &system) return own->shared_from_this();
  auto& registry = tracing_registry::instance();
  const std::lock_guard lock(registry.mutex);
  auto& known = registry.buffers[{&system, std::hash<caf::node_id>()(system.node())}];
  if (auto existing = known.lock()) return existing;
  auto created = std::make_shared<span_buffer>(system);
  known = created;
  std::erase_if(registry.buffers, [](const auto& each) { return each.second.expired(); });
  return created;
}

span_buffer::span_buffer(caf::actor_system& system) : system_(system), tables_(std::make_unique<tables>()) {
  // Each process has its own node ID, and counts from the hash of that.
  tables_->last_id = std::hash<std::string>()(caf::to_string(system.node())) >> 2;
}

span_buffer::~span_buffer() = default;

std::int64_t span_buffer::now_ns() const noexcept { return span_ns(system_.clock().now().time_since_epoch()); }

context span_buffer::begin(trace_id trace, trace_kind kind, std::chrono::nanoseconds lifetime,
                           std::uint64_t parent_span) {
  if (!trace) return {};
  const auto now = now_ns();
  const auto rank = kind == trace_kind::sampled ? trace_rank::sample : trace_rank::local_request;
  const std::lock_guard lock(tables_->mutex);
  const auto found = tables_->traces.find(trace);
  auto* entry = found != tables_->traces.end() ? &found->second : tables_->create(trace, rank, now, lifetime);
  if (!entry) return {};
  entry->rank = std::max(entry->rank, rank);
  entry->until_ns = std::max(entry->until_ns, now + span_ns(lifetime));
  is_empty_ = false;
  return {trace, parent_span, now, 0, 0, entry->is_sampled()};
}

void span_buffer::end(trace_id trace) {
  const auto now = now_ns();
  const std::lock_guard lock(tables_->mutex);
  if (const auto found = tables_->traces.find(trace); found != tables_->traces.end())
    found->second.until_ns = std::min(found->second.until_ns, now);
  else if (!tables_->lost_spans(trace))
    tables_->remember_removed(trace, 0);
}

std::uint64_t span_buffer::open(const context& cause) {
  const auto now = now_ns();
  const std::lock_guard lock(tables_->mutex);
  auto* trace = tables_->admit(cause, now);
  if (!trace) return 0;
  is_empty_ = false;
  const auto id = ++tables_->last_id;
  // `span_index_bytes` includes two entries for each stored span, so a full trace stops growing.
  constexpr std::size_t spare_entries = 64;
  if (trace->ancestry.size() < (2 * trace->positions.size()) + spare_entries)
    trace->ancestry.push_back({id, cause.span});
  return id;
}

bool span_buffer::is_on_other_branch(std::uint64_t id, const context& saved) const {
  const std::lock_guard lock(tables_->mutex);
  const auto found = tables_->traces.find(saved.trace);
  if (found == tables_->traces.end() || !found->second.find_ancestry(saved.span)) return false;
  while (id != saved.span) {
    const auto* step = found->second.find_ancestry(id);
    if (!step || step->is_outside) return false;
    if (id < saved.span || step->parent == 0) return true;
    if (step->parent >= id) return false; // A local parent always has a lower ID.
    id = step->parent;
  }
  return false;
}

void span_buffer::add(span finished) {
  const auto bytes =
      sizeof(span) + span_index_bytes + finished.actor_kind.size() + finished.name.size() + finished.detail.size();
  const std::lock_guard lock(tables_->mutex);
  const auto found = tables_->traces.find(finished.trace);
  auto* trace = found == tables_->traces.end() ? nullptr : &found->second;
  if (!trace || !tables_->make_room(*trace, bytes, finished.milestone, finished.end_ns)) {
    ++tables_->totals.dropped_spans;
    if (trace) ++trace->dropped;
    return;
  }
  if (auto* step = trace->find_ancestry(finished.id))
    step->is_outside = finished.wait == category::outside || finished.work == category::outside;
  trace->bytes += bytes;
  tables_->totals.bytes += bytes;
  trace->positions.push_back(++tables_->last_position);
  tables_->spans.emplace(tables_->last_position, std::move(finished));
}

span_batch span_buffer::read(trace_id trace, std::uint64_t cursor, std::size_t limit) const {
  span_batch result;
  result.cursor = cursor;
  const std::lock_guard lock(tables_->mutex);
  const auto take = [&](std::uint64_t position) {
    result.more = result.spans.size() >= limit;
    if (result.more) return;
    result.spans.push_back(tables_->spans.at(position));
    result.cursor = position;
  };
  if (!trace) {
    result.dropped = tables_->totals.dropped_spans + tables_->totals.dropped_causes;
    for (auto at = tables_->spans.upper_bound(cursor); at != tables_->spans.end() && !result.more; ++at)
      take(at->first);
  } else if (const auto found = tables_->traces.find(trace); found != tables_->traces.end()) {
    const auto& all = found->second.positions;
    result.dropped = found->second.dropped;
    for (auto at = std::upper_bound(all.begin(), all.end(), cursor); at != all.end() && !result.more; ++at)
      take(*at);
  } else if (const auto* lost = tables_->lost_spans(trace)) {
    result.dropped = *lost;
  }
  return result;
}

buffer_stats span_buffer::stats() const {
  const std::lock_guard lock(tables_->mutex);
  auto result = tables_->totals;
  result.traces = tables_->traces.size();
  return result;
}

void span_buffer::set_memory_budget(std::uint64_t bytes) {
  const std::lock_guard lock(tables_->mutex);
  tables_->capacity_bytes = std::clamp<std::uint64_t>(bytes / 128, max_bytes / 8, max_bytes);
}

void span_buffer::add_cause(std::uint64_t key, const context& cause) {
  const auto now = now_ns();
  const std::lock_guard lock(tables_->mutex);
  auto* trace = tables_->admit(cause, now);
  if (!trace) return;
  is_empty_ = false;
  for (auto [at, last] = tables_->cause_index.equal_range(key); at != last; ++at) {
    auto& known = at->second->noted.cause;
    if (known.trace != cause.trace) continue;
    if (cause.arrived_ns == 0) known = cause;
    return;
  }
  auto& log = trace->is_sampled() ? tables_->sampled : tables_->requested;
  if (log.size() >= max_causes) tables_->remove_oldest_cause(log, now);
  log.push_back({{key, cause}, now});
  tables_->cause_index.emplace(key, &log.back());
  has_causes_ = true;
}

context span_buffer::find_cause(std::uint64_t key) const {
  const std::lock_guard lock(tables_->mutex);
  const auto [first, last] = tables_->cause_index.equal_range(key);
  return first == last ? context{} : std::prev(last)->second->noted.cause;
}

std::vector<context> span_buffer::take_causes(std::uint64_t key) {
  std::vector<context> taken;
  const std::lock_guard lock(tables_->mutex);
  for (auto [at, last] = tables_->cause_index.equal_range(key); at != last; at = tables_->cause_index.erase(at))
    taken.push_back(std::exchange(at->second->noted.cause, context()));
  for (auto* log : {&tables_->sampled, &tables_->requested})
    while (!log->empty() && !log->back().noted.cause)
      log->pop_back();
  return taken;
}

void span_buffer::count_dropped(trace_id trace) {
  const std::lock_guard lock(tables_->mutex);
  ++tables_->totals.dropped_spans;
  if (const auto found = tables_->traces.find(trace); found != tables_->traces.end()) ++found->second.dropped;
}

void span_buffer::expire(std::int64_t now) {
  if (now < next_expiry_.load(std::memory_order_relaxed)) return;
  next_expiry_ = now + span_ns(std::chrono::seconds(1));
  const std::lock_guard lock(tables_->mutex);
  auto& traces = tables_->traces;
  for (auto at = traces.begin(); at != traces.end();)
    at = now - at->second.until_ns >= span_ns(retention) ? tables_->remove(at) : std::next(at);
  for (auto* log : {&tables_->sampled, &tables_->requested})
    while (!log->empty() && (traces.empty() || now - log->front().at_ns >= cause_retention_ns))
      tables_->remove_oldest_cause(*log, now);
  has_causes_ = !tables_->cause_index.empty();
  is_empty_ = traces.empty();
  const auto causes = tables_->sampled.size() + tables_->requested.size();
  tables_->account.set(tables_->totals.bytes + (causes * (sizeof(logged_cause) + cause_index_bytes)), traces.size());
}

const char* intern_kind(std::string_view kind) {
  auto& registry = tracing_registry::instance();
  return registry.intern(kind, registry.local_kinds_left, "actor");
}

const char* intern_remote_kind(std::string_view kind) {
  if (std::any_of(kind.begin(), kind.end(), [](char c) { return c <= ' ' || c > '~'; })) return "remote";
  auto& registry = tracing_registry::instance();
  return registry.intern(kind, registry.remote_kinds_left, "remote");
}

} // namespace troupe::tracing
