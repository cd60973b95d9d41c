#include "actors/apiserver/watch_cache/watch_set.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>

namespace troupe::actors::watch_cache {

namespace {
using policies::mutations::bug;
/// Events of one batch: enough to amortize the message, small enough to spread the work.
constexpr std::size_t batch_limit = 256;
/// A slow subscriber keeps the objects of its batches in memory.
constexpr std::size_t local_batch_bytes = 1 << 20;
} // namespace

watch_set::subscription* watch_set::find(std::uint64_t id, const caf::actor& subscriber) {
  const auto found = std::ranges::find_if(all_, [&](auto& s) { return s.id == id && s.subscriber == subscriber; });
  return found == all_.end() ? nullptr : &*found;
}

void watch_set::add(const watch_query& query, const caf::actor& subscriber) {
  const auto sent = active(bug::late_resume) ? query.after + 1 : query.after;
  all_.push_back({subscriber, query.id, query.where, sent, query.credit, query.for_client, query.accepts_partial});
  send_events(all_.back());
}

void watch_set::grant(std::uint64_t id, const caf::actor& subscriber, std::uint32_t batches) {
  auto* const s = find(id, subscriber);
  if (!s) return;
  s->credit += batches;
  send_events(*s);
  if (s->ended) remove_ended();
}

void watch_set::cancel(std::uint64_t id, const caf::actor& subscriber) {
  std::erase_if(all_, [&](auto& s) { return s.id == id && s.subscriber == subscriber; });
}

void watch_set::remove_subscriber(const caf::actor_addr& subscriber) {
  std::erase_if(all_, [&](auto& s) { return s.subscriber.address() == subscriber; });
}

void watch_set::send(subscription& s, event_batch batch) {
  // The events of any type can be partial, but the subscribers of most informers need complete objects.
  if (s.accepts_partial && (s.for_client || data_.allows_partial()))
    return actors::notify(s.subscriber, event_atom::value, share(std::move(batch)));
  s.sender.send(bodies_(), s.subscriber, std::move(batch));
}

void watch_set::end_watch(subscription& s, event_batch::end reason) {
  s.ended = true;
  send(s, event_batch{s.id, s.sent, {}, reason});
}

void watch_set::remove_ended() {
  std::erase_if(all_, [](const subscription& s) { return s.ended; });
}

void watch_set::send_to_all() {
  for (auto& s : all_)
    send_events(s);
  remove_ended();
}

void watch_set::send_events(subscription& s) {
  if (s.sent < data_.oldest() && !active(bug::skipped_events)) return end_watch(s, event_batch::end::expired);
  while (s.credit > 0 && s.sent < data_.revision()) {
    event_batch batch;
    batch.id = s.id;
    auto sent = s.sent;
    const auto bytes = s.accepts_partial ? local_batch_bytes : tunable("watch_cache.batch_bytes", remote_batch_bytes);
    batch.events = data_.after(sent, s.where, tunable("watch_cache.batch_events", batch_limit), bytes);
    s.sent = sent;
    if (batch.events.empty()) return; // Nothing in scope: told with the next batch, or when it is asked for.
    batch.revision = sent;
    --s.credit;
    send(s, std::move(batch));
  }
}

void watch_set::send_bookmark(std::uint64_t id, const caf::actor& subscriber) {
  auto* const s = find(id, subscriber);
  if (!s) return;
  send_events(*s);
  if (s->ended) return remove_ended();
  if (s->sent < data_.revision()) return; // Out of credit: events come first.
  send(*s, event_batch{id, s->sent, {}});
}

void watch_set::send_checksums() {
  const auto checksum = data_.served_checksum();
  for (auto& each : all_)
    if (!each.for_client && each.where.is_all() && each.sent == data_.revision())
      send(each, checksum_batch(each.id, checksum));
}

void watch_set::expire_all() {
  for (auto& s : all_)
    end_watch(s, event_batch::end::expired);
  all_.clear();
}

void watch_set::close_clients() {
  for (auto& each : all_)
    if (each.for_client) end_watch(each, event_batch::end::closed);
  remove_ended();
}

std::int64_t watch_set::sent_to_all() const {
  auto out = data_.revision();
  for (const auto& each : all_)
    out = std::min(out, each.sent);
  return out;
}

bool watch_set::has_clients() const { return std::ranges::any_of(all_, &subscription::for_client); }

api::json::value watch_set::describe() const {
  return listed(all_, [](auto& s) {
    return api::json::object{
        {"subscriber", s.subscriber.id()}, {"id", s.id}, {"sentUpTo", s.sent}, {"credit", s.credit}};
  });
}

} // namespace troupe::actors::watch_cache
