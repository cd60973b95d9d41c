#pragma once
#include "actors/framework/base/trace.hpp"
#include <array>
#include <atomic>
#include <deque>
#include <memory>
#include <mutex>

namespace troupe::actors {

/// So many per second, with a store of half a second's worth.
struct token_bucket {
  double rate = 0, tokens = 0;
  std::chrono::steady_clock::time_point filled{};

  void start(double per_second, std::chrono::steady_clock::time_point now);
  [[nodiscard]] bool take(std::chrono::steady_clock::time_point now);
  /// When there will be a token, after `take` has given none.
  [[nodiscard]] std::chrono::steady_clock::time_point next() const;
};

/// One trace; `mutex` guards all but the atomics.
struct trace_session {
  using clock = std::chrono::steady_clock;
  /// Until then its limit lets no message through: those go by for the price of a comparison, and are counted.
  std::atomic<clock::rep> shut_until{0};
  std::atomic<std::uint64_t> passed_by{0};

  std::mutex mutex;
  const caf::actor_system* system = nullptr; ///< null: free
  std::uint64_t generation = 0;              ///< goes up with each trace that takes its place
  std::shared_ptr<const trace_filter> filter; ///< read without the lock by who has copied the handle
  /// Without conditions every message is found, so that nothing needs to be looked at but what is kept.
  [[nodiscard]] bool takes_all() const noexcept { return filter->type.empty() && filter->object.empty(); }
  token_bucket looks, finds;
  std::deque<traced_message> ring;
  std::uint64_t dropped = 0, unseen = 0;
};

[[nodiscard]] std::array<trace_session, traces_max>& trace_sessions();
inline constexpr std::uint32_t pause_attention = 1U << traces_max;
inline constexpr std::uint32_t question_attention = pause_attention << 1; ///< about what waits in its mailbox
inline constexpr std::uint32_t trace_attention = pause_attention - 1;

} // namespace troupe::actors
