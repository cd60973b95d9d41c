#pragma once
#include "actors/framework/watch/body_client.hpp"
#include <list>

namespace troupe::actors::watch_cache {

/// A batch for another host ends with the revision that reaches this size. Its credit bounds the bytes under way.
inline constexpr std::size_t remote_batch_bytes = 256 << 10;
/// A list of complete objects that is not paged must fit into a frame of a link.
inline constexpr std::size_t loaded_list_bytes_max = 60 << 20;

/// Returns the list with complete objects. `at` is as in `body_query`. Throws `request_error`.
task<shared<list_result>> complete_list(body_client bodies, shared<list_result> list, std::int64_t at);

/// Sends the batches of a watch without `accepts_partial`, in order, and loads their bodies one batch at a time. If
/// that fails, the watch expires, and the subscriber's next list reports the cause.
class complete_sender {
public:
  void send(const body_client& bodies, const caf::actor& subscriber, event_batch batch);

private:
  struct backlog {
    std::list<event_batch> batches;
    bool failed = false;
  };
  static task<> drain(std::shared_ptr<backlog> queue, body_client bodies, caf::actor subscriber);

  std::shared_ptr<backlog> queue_; ///< Null until the first partial object or backlog of the link.
};

} // namespace troupe::actors::watch_cache
