#pragma once
#include "actors/framework/base/tracing.hpp"
#include <caf/mailbox_element.hpp>
#include <caf/node_id.hpp>
#include <chrono>

namespace troupe::actors {

/// What the framework knows about each message in a mailbox.
struct message_stamp {
  std::chrono::steady_clock::time_point enqueued{}; ///< Real time, also in a simulation
  tracing::sender_info sender{};                    ///< Unlike CAF's sender, this is not the address for the response.
  caf::node_id node{};                              ///< Empty for a local sender
  tracing::context cause{};
  std::int64_t queued_ns = 0; ///< On the clock of spans. 0 while nothing is traced.
  tracing::category wait = tracing::category::queue;
  bool is_resolved = false; ///< For a response: `cause` is in the trace of the request
};

/// Returns an element with room for a stamp. `enqueue` fills in the stamp, unless you have set `sender.kind`.
[[nodiscard]] caf::mailbox_element_ptr make_mail(caf::strong_actor_ptr sender, caf::message_id id,
                                                 caf::message content);
/// Returns null for an element that CAF created and that has not been enqueued.
[[nodiscard]] message_stamp* stamp_of(caf::mailbox_element& mail) noexcept;
[[nodiscard]] const message_stamp* stamp_of(const caf::mailbox_element& mail) noexcept;
/// Stamps `mail` on the sender's thread, and wraps it first if necessary.
message_stamp& add_stamp(caf::mailbox_element_ptr& mail, const caf::actor_control_block& receiver);

/// Messages that this thread enqueues during this object's lifetime get the given origin. Links use it.
class delivery_scope {
public:
  delivery_scope(const tracing::context& cause, tracing::sender_info sender, caf::node_id node = {});
  ~delivery_scope();
  delivery_scope(const delivery_scope&) = delete;
  delivery_scope& operator=(const delivery_scope&) = delete;

private:
  message_stamp origin_;
  const message_stamp* outer_;
};

} // namespace troupe::actors
