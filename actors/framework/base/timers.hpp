#pragma once
#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <caf/timespan.hpp>
#include <map>
#include <mutex>

namespace troupe::actors {

/// The delayed messages that an actor sends to itself.
///
/// CAF's clock keeps a delayed message and its receiver until the message is due, even if the receiver has exited. It
/// does cancel an actor's request timeouts. So the clock gets a request timeout, and the message waits here.
class timer_table {
public:
  /// The actor receives `content` with the ID `id` after `delay`.
  void add(caf::scheduled_actor& self, caf::timespan delay, caf::message_id id, caf::message content);
  /// If `mail` is the timeout of a timer, replaces it with the timer's message. Any thread can call this.
  void substitute(caf::scheduled_actor& self, caf::mailbox_element_ptr& mail);
  void clear();

private:
  std::mutex mutex_;
  std::map<std::uint64_t, std::pair<caf::message_id, caf::message>> pending_;
};

} // namespace troupe::actors
