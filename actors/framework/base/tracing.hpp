#pragma once
#include "policies/framework/tracing/context.hpp"
#include <caf/fwd.hpp>
#include <cstdint>
#include <memory>
#include <string_view>

// Causal tracing. The context of the running code travels by itself with messages, responses, promises, tasks, timers,
// spawns and blocking work. Code that batches or queues work keeps `current()` with the item, and opens a `scope`.
namespace troupe::tracing {

class span_buffer;
struct open_span;

/// An actor, or with ID 0 a thread that is not an actor.
struct sender_info {
  std::uint64_t id = 0;
  const char* kind = nullptr; ///< Never freed
};
/// The running actor or thread. Its kind is never null.
[[nodiscard]] sender_info current_sender();

struct rejoin_tag {};
inline constexpr rejoin_tag rejoin{};

/// Whether the running code is traced. Check it before you build a `detail`.
[[nodiscard]] bool is_active() noexcept;
/// The running span at this moment, or an empty context.
[[nodiscard]] context current() noexcept;

/// Continues the trace of `cause` with a new span until it is destroyed. With an empty cause, the code runs untraced.
/// It must not live across a `co_await`.
class scope {
public:
  /// `name` is a literal. `wait` is what the time since `cause` was spent on, apart from this actor's mailbox.
  scope(const context& cause, const char* name, category wait = category::queue);
  /// For a thread that is not running an actor.
  scope(caf::actor_system& system, const context& cause, const char* name, category wait = category::queue);
  /// Returns to the trace of `saved` after a wait. If the running span descends from `saved`, it continues.
  scope(rejoin_tag, const context& saved, const char* name);
  /// Continues the running span, and only limits the effect of `resume`.
  scope() noexcept;
  ~scope();
  scope(const scope&) = delete;
  scope& operator=(const scope&) = delete;

private:
  open_span* outer_;
  bool owned_outer_;
  span_buffer* outer_buffer_;
  std::shared_ptr<span_buffer> buffer_;
};

/// Like a `scope` that lasts until the enclosing scope or handler ends. Tasks use this.
void resume(const context& cause, const char* name, category wait = category::queue);
/// Returns `current()` if it descends from `saved`, because it is then the later cause. Otherwise returns `saved`.
[[nodiscard]] context latest(const context& saved) noexcept;

// These change the running span, and do nothing in untraced code.
void set_detail(std::string_view detail);
void set_work(category work) noexcept;
void set_wait(category wait) noexcept;
void set_failed() noexcept;
/// Records a result that users wait for, such as "pod ready". `name` is a literal.
void milestone(const char* name, std::string_view detail);

// A change of an object carries its context beside the object, in a bounded table that links copy to other hosts.

/// False if no traced change is recent. Check it before you compute a key.
[[nodiscard]] bool has_causes() noexcept;
/// Makes `current()` the cause of the change `key`. A later call on the same host replaces it locally.
void note_cause(std::uint64_t key);
/// Returns an empty context if the change is not traced.
[[nodiscard]] context find_cause(std::uint64_t key);

} // namespace troupe::tracing
