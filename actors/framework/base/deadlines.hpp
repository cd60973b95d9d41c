#pragma once
#include <caf/actor_clock.hpp>
#include <caf/fwd.hpp>
#include <caf/message_id.hpp>
#include <cstddef>
#include <memory>
#include <vector>

namespace troupe::actors {

/// When an actor gives up each of the requests that it has no answer to. CAF sets an alarm for every request and leaves
/// it set when the answer comes: each costs a message to the thread of the clock and, seconds later, one from there.
/// This sets one alarm at a time, for the request that runs out first.
class deadlines {
public:
  using time_point = caf::actor_clock::time_point;

  deadlines();
  ~deadlines();

  /// `answer` is the id that the answer will have, the newest of the actor. `remote` is the receiver if that is on
  /// another host. The request then times out as soon as the receiver or the link to it is lost.
  void add(caf::scheduled_actor& self, caf::message_id answer, time_point until, caf::abstract_actor* remote);
  /// Something with the id of an answer has come. True if it was the alarm, which is then dealt with: the actor gets
  /// the error `request_timeout` for every request that has run out.
  [[nodiscard]] bool arrived(caf::scheduled_actor& self, caf::message_id answer);

private:
  class remote_monitor;
  struct open_request {
    caf::message_id answer;
    time_point until; ///< `never` once it is answered
    std::unique_ptr<remote_monitor> monitor;
  };
  static constexpr auto never = time_point::max();

  void close(caf::message_id answer);
  void ring(caf::scheduled_actor& self);
  void set_alarm(caf::scheduled_actor& self, time_point when);

  std::vector<open_request> open_; ///< by id, that is by age
  std::size_t answered_ = 0;       ///< those still in `open_`
  caf::message_id alarm_;
  time_point alarm_at_ = never;
};

} // namespace troupe::actors
