#pragma once
#include "policies/framework/tracing/span.hpp"
#include <atomic>
#include <caf/fwd.hpp>
#include <chrono>
#include <memory>
#include <string_view>
#include <vector>

namespace troupe::tracing {

/// A requested trace can evict sampled ones.
enum class trace_kind : std::uint8_t { sampled, requested };

struct span_batch {
  std::vector<span> spans{}; ///< In the order in which they ended
  std::uint64_t cursor = 0;  ///< For the next read
  std::uint64_t dropped = 0; ///< All spans and causes that had no room so far
  bool more = false;         ///< The limit of the read was reached
};

struct buffer_stats {
  std::uint64_t traces = 0, bytes = 0;
  std::uint64_t dropped_spans = 0, dropped_traces = 0, dropped_causes = 0;
};

struct noted_cause {
  std::uint64_t key = 0;
  context cause{};
};

/// The spans and the cause table of one actor system. Thread safe.
class span_buffer : public std::enable_shared_from_this<span_buffer> {
public:
  static constexpr std::size_t max_traces = 512, max_causes = 8'192, max_text_bytes = 256;
  static constexpr std::size_t max_bytes = 16 << 20, max_sampled_bytes = 512 << 10;
  /// A trace from another host gets one of these lifetimes.
  static constexpr std::chrono::seconds requested_lifetime{600}, sampled_lifetime{60};
  /// How long spans stay readable after their trace has ended.
  static constexpr std::chrono::seconds retention{60};

  /// Takes a lock outside actors, so keep the result. Each actor of the system also keeps it.
  [[nodiscard]] static std::shared_ptr<span_buffer> of(caf::actor_system& system);
  explicit span_buffer(caf::actor_system& system);
  ~span_buffer();

  /// The clock of all spans. It is virtual in a simulation.
  [[nodiscard]] std::int64_t now_ns() const noexcept;
  /// Starts or renews a trace, and returns the cause for its first `scope`. That is empty if there is no room.
  context begin(trace_id trace, trace_kind kind, std::chrono::nanoseconds lifetime, std::uint64_t parent_span = 0);
  /// Stops recording. Contexts that arrive later do not start the trace again.
  void end(trace_id trace);
  /// Returns the spans that ended after `cursor`, which starts at 0. An empty ID selects all traces.
  [[nodiscard]] span_batch read(trace_id trace, std::uint64_t cursor = 0, std::size_t limit = 2'000) const;
  [[nodiscard]] buffer_stats stats() const;
  /// Sizes the buffer for a host with this memory budget. One trace can use half of the buffer.
  void set_memory_budget(std::uint64_t bytes);

  /// If the key is known in this trace, a local cause replaces it, and one with `arrived_ns` is ignored.
  void add_cause(std::uint64_t key, const context& cause);
  [[nodiscard]] context find_cause(std::uint64_t key) const;
  /// Removes and returns the causes of a key that is used only once. There is at most one for each trace.
  [[nodiscard]] std::vector<context> take_causes(std::uint64_t key);
  /// Counts a span that the caller has rejected, so that the trace is shown as incomplete.
  void count_dropped(trace_id trace);
  [[nodiscard]] bool has_causes() const noexcept { return has_causes_; }

  // The rest is for the framework.
  [[nodiscard]] bool is_empty() const noexcept { return is_empty_; }
  /// Returns the ID for a new span, or 0 if the trace is not recorded. Admits a trace from another host.
  [[nodiscard]] std::uint64_t open(const context& cause);
  void add(span finished);
  /// Whether the span `id` is known not to descend from `saved`. Returns false if its chain leaves this host, or has
  /// an outside call: a shared image pull explains a wait better than the waiting branch does.
  [[nodiscard]] bool is_on_other_branch(std::uint64_t id, const context& saved) const;
  /// Releases expired data and updates the memory account, at most once a second.
  void expire(std::int64_t now);

private:
  struct tables;
  caf::actor_system& system_;
  std::unique_ptr<tables> tables_;
  std::atomic<bool> is_empty_{true}, has_causes_{false};
  std::atomic<std::int64_t> next_expiry_{0};
};

/// Returns a copy of an actor's kind that is never freed. Equal names have the same address.
[[nodiscard]] const char* intern_kind(std::string_view kind);
/// The same for a name from another host. Returns "remote" if it is invalid, or if peers have sent too many names.
[[nodiscard]] const char* intern_remote_kind(std::string_view kind);

} // namespace troupe::tracing
