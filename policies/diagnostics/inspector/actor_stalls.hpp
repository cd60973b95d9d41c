#pragma once
#include "policies/framework/health/problem.hpp"
#include <map>
#include <optional>
#include <vector>

namespace troupe::policies::inspection {

/// A sample of an actor that is running, is paused or has messages.
struct actor_progress {
  std::uint64_t id = 0, handled = 0, mailbox = 0;
  bool paused = false;
  bool has_own_thread = false;             ///< It exists to block, so it may take any time.
  std::optional<std::size_t> thread = {};  ///< The index of the shared thread that runs it
  std::chrono::milliseconds thread_cpu{0}; ///< What that thread has used since the last sample
  const char* message_type = "";           ///< Of the running handler
  bool is_runnable = false;                ///< The thread runs, or waits only for a CPU.
};

enum class stall_kind : std::uint8_t { paused, stuck_handler, stalled_mailbox, slow_mailbox };

struct actor_stall {
  stall_kind kind = stall_kind::paused;
  actor_progress actor;
  std::chrono::milliseconds duration{0};

  /// Whether the flight recorder is saved for it.
  [[nodiscard]] bool needs_recording() const;
};

/// Finds the actors that make no progress for a reason other than load. It counts samples instead of reading a clock,
/// so the time in which the process was suspended does not count.
class stall_tracker {
public:
  static constexpr std::chrono::milliseconds interval{2'000}, handler_limit{10'000}, mailbox_limit{30'000};

  /// Call it once per `interval`. Without an idle thread, an actor may only be waiting for its turn.
  [[nodiscard]] std::vector<actor_stall> observe(const std::vector<actor_progress>& sample, bool has_idle_thread);

private:
  struct history {
    actor_progress last;
    std::chrono::milliseconds unchanged{0}, in_handler{0}, unserved{0}, behind{0};

    void advance(const actor_progress& now, bool has_idle_thread);
  };
  std::map<std::uint64_t, history> actors_;
};

/// `subject` is the actor's name, or its object.
[[nodiscard]] health::problem stall_problem(const actor_stall& stall, std::string_view subject, std::string_view node);

} // namespace troupe::policies::inspection
