#include "actors/apiserver/watch_cache/complete_sender.hpp"
#include "actors/apiserver/watch_cache/link_pacing.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::watch_cache {

namespace {

/// An informer already has the object that is removed, and the store may have dropped it.
/// The UID identifies the cause of the removal.
object_handle removed_key(const api::object& object) {
  const api::json::object metadata{{"namespace", object.ns()}, {"name", object.name()}, {"uid", object.uid()}};
  return api::object::make({{"metadata", metadata}}, object.revision());
}

task<> complete_batch(const body_client& bodies, event_batch& batch) {
  std::vector<object_handle> objects;
  objects.reserve(batch.events.size());
  for (const auto& event : batch.events)
    objects.push_back(event->type == event_type::removed && is_partial(event->after) ? removed_key(*event->after)
                                                                                     : event->after);
  const auto loaded = co_await bodies.load(objects, 0);
  for (std::size_t i = 0; i < objects.size(); ++i)
    if (auto& event = batch.events[i]; has_partial(*event))
      event = std::make_shared<const cached_event>(event->type, object_handle(), loaded->objects[i], event->revision);
}

} // namespace

task<shared<list_result>> complete_list(body_client bodies, shared<list_result> list, std::int64_t at) {
  std::size_t bytes = 0;
  for (const auto& item : list->items)
    if (is_partial(item)) bytes += item->text_bytes();
  if (bytes == 0) co_return list;
  if (bytes > loaded_list_bytes_max)
    throw request_error(make_error(errc::overloaded, "the list is too large for one response"));
  const auto loaded = co_await bodies.load(list->items, at);
  auto out = *list;
  out.items = loaded->objects;
  co_return share(std::move(out));
}

void complete_sender::send(const body_client& bodies, const caf::actor& subscriber, event_batch batch) {
  if (queue_ && queue_->failed) return;
  const bool idle = !queue_ || queue_->batches.empty();
  if (idle && !has_link_backlog(bodies.caller_core(), subscriber.node()) &&
      std::ranges::none_of(batch.events, [](const auto& event) { return has_partial(*event); }))
    return actors::notify(subscriber, event_atom::value, share(std::move(batch)));
  if (!queue_) queue_ = std::make_shared<backlog>();
  queue_->batches.push_back(std::move(batch));
  if (idle) start_task(drain(queue_, bodies, subscriber));
}

task<> complete_sender::drain(std::shared_ptr<backlog> queue, body_client bodies, caf::actor subscriber) {
  for (; !queue->batches.empty() && !queue->failed; queue->batches.pop_front()) {
    // Batches of an ended watch, or beyond any real credit, go to the link, which enforces its own limit.
    constexpr std::size_t delayed_batches_max = 256;
    while (has_link_backlog(bodies.caller_core(), subscriber.node()) && queue.use_count() > 1 &&
           queue->batches.size() <= delayed_batches_max) {
      auto pacing = wait_for_link(bodies.caller_core(), subscriber.node(), std::chrono::seconds(1));
      co_await pacing;
    }
    auto batch = std::move(queue->batches.front());
    try {
      const bool needs_bodies = std::ranges::any_of(batch.events, [](const auto& each) { return has_partial(*each); });
      if (needs_bodies) co_await complete_batch(bodies, batch);
    } catch (const request_error& error) {
      spdlog::warn("watch_cache: watch_expired error=\"{}\"", error.what());
      queue->failed = true;
      batch.revision = batch.events.front()->revision - 1;
      batch.events.clear();
      batch.ended = event_batch::end::expired;
    }
    actors::notify(subscriber, event_atom::value, share(std::move(batch)));
  }
  queue->batches.clear();
}

} // namespace troupe::actors::watch_cache
