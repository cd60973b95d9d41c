#pragma once
#include "policies/framework/tracing/handled_message.hpp"
#include <array>
#include <atomic>
#include <caf/actor_control_block.hpp>
#include <caf/fwd.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors {

struct insight;
struct vital_record;
using policies::inspection::handled_message;

/// The machine's monotonic clock, which all actor stats use.
[[nodiscard]] std::int64_t stats_now_ns() noexcept;
/// The type of a message as text that lives as long as the process. Only a type's first message allocates.
[[nodiscard]] const char* message_label(const caf::type_erased_tuple& content);
/// Identifies another process in stats. It is never 0.
[[nodiscard]] std::uint32_t process_key(const caf::node_id& process) noexcept;

/// Counters of one actor, written by the actor itself, read from anywhere.
struct probe {
  std::uint64_t id = 0;
  std::uint64_t parent = 0; ///< actor that spawned this one; 0 for a root
  const caf::local_actor* self = nullptr;
  std::atomic<std::uint64_t> received{0};
  std::atomic<std::uint64_t> handled{0};
  std::atomic<std::uint64_t> busy_ns{0};
  /// Who looks at its messages: a bit for each trace, and one for a pause. The one load that a message costs without.
  std::atomic<std::uint32_t> attention{0};
  /// The object that the actor exists for, as health problems name it: "pods/default/web". Usually null.
  std::atomic<std::shared_ptr<const std::string>> subject;
  const insight* inside = nullptr;
  /// To whom its latest requests went; by the actor itself.
  std::array<std::atomic<std::uint64_t>, 8> asked{};
  std::uint32_t asked_next = 0;
  static constexpr std::uint64_t elsewhere = ~std::uint64_t{0}; ///< stands for all in other processes
  std::shared_ptr<vital_record> vitals; ///< from the start of the actor on
  std::atomic<std::int64_t> running_since_ns{0}; ///< 0 between handlers
  std::atomic<const char*> running_type{""};
  std::atomic<int> running_thread{0};       ///< The kernel's ID of the thread that ran the latest handler
  std::atomic<std::int64_t> filled_ns{0};   ///< When a message last entered an empty mailbox
  std::atomic<std::int64_t> advanced_ns{0}; ///< When the last finished handler started
  std::int64_t held_ns = 0;                 ///< How long `slow` has held the next message. Only the actor uses it.

  /// Runs on the sender's thread.
  void note_enqueued(std::int64_t now_ns) noexcept;
  void begin(const handled_message& message) noexcept;
  /// `consumed` is false if the handler left the message in the mailbox.
  void finish(handled_message message, std::int64_t now_ns, bool consumed) noexcept;
  /// How long the current handler has run, or 0.
  [[nodiscard]] std::uint64_t running_ns(std::int64_t now_ns) const noexcept;
  /// How long the next message has been first in the mailbox, or 0.
  [[nodiscard]] std::uint64_t waiting_ns(std::int64_t now_ns) const noexcept;
  void asks(std::uint64_t whom) noexcept {
    for (auto& known : asked)
      if (known.load(std::memory_order_relaxed) == whom) return;
    asked[asked_next++ % asked.size()].store(whom, std::memory_order_relaxed);
  }
};

/// What the inspector shows of an actor.
struct actor_row {
  std::uint64_t id, parent;
  std::string name;
  std::uint64_t mailbox_depth, handled, busy_ns;
  std::uint64_t waiting_ns = 0, running_ns = 0;
  const char* running_type = "";
  bool has_own_thread = false;
};

/// All living actors of a process. One per process, shared by several actor systems in tests.
class probe_table {
public:
  void add(probe* p);
  void remove(probe* p);
  [[nodiscard]] std::vector<actor_row> rows() const;
  /// The living actors of one system. To end a simulated process; elsewhere they may be gone before the caller looks.
  [[nodiscard]] std::vector<caf::strong_actor_ptr> actors_of(const caf::actor_system& system) const;
  /// Runs `what` for the probe of each living actor of one system. It must neither take long nor spawn.
  void for_each(const caf::actor_system& system, const std::function<void(probe&)>& what) const;
  [[nodiscard]] static probe_table& instance();

private:
  mutable std::mutex mutex_;
  std::set<probe*> all_;
};

/// Id of the actor whose handler runs on this thread, 0 outside of handlers: becomes the parent of what it spawns.
[[nodiscard]] std::uint64_t current_actor() noexcept;
/// Sets the above for a scope.
class current_actor_scope {
public:
  explicit current_actor_scope(std::uint64_t id) noexcept;
  ~current_actor_scope();
  current_actor_scope(const current_actor_scope&) = delete;
  current_actor_scope& operator=(const current_actor_scope&) = delete;

private:
  std::uint64_t before_;
};

/// Logs an exception that a handler let out and turns it into the error with which the actor ends.
[[nodiscard]] caf::error on_exception(caf::scheduled_actor* self, std::exception_ptr& thrown);


/// An error that is the unhandled answer to a request of the actor ends it, as CAF does by itself. One that answers no
/// request is logged: CAF delivers the answer to a one-way message too, its receiver may refuse that answer, and the
/// refusal comes back as an error to an actor that has done nothing wrong.
void on_error(caf::scheduled_actor* self, caf::error& what);

} // namespace troupe::actors
