#include "actors/store/member/backup_reader.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "storage/backup/writer.hpp"

namespace troupe::actors::store {

task<> backup_reader_state::open(response_promise<shared<command_response>> promise) {
  constexpr caf::timespan timeout = std::chrono::seconds(10);
  try {
    view = co_await self->request(member, timeout, state_atom::value);
  } catch (const request_error& error) {
    co_return promise.deliver(error.cause());
  }
  const auto leases = storage::backup::read_leases({{0, view.revision}, view.state});
  if (!leases) co_return promise.deliver(make_error(errc::storage_failed, leases.error().text()));
  command_response out;
  out.header_revision = view.revision;
  for (const auto& each : *leases)
    out.leases.emplace_back(each.id, each.ttl_seconds);
  promise.deliver(share(std::move(out)));
  check_recall();
}

caf::result<shared<mvcc::range_response>> backup_reader_state::read() {
  constexpr std::size_t piece_bytes = 256 << 10;
  if (!view.state) return make_error(errc::invalid_argument, "the backup reader is not open");
  mvcc::range_response piece;
  piece.header_revision = view.revision;
  std::size_t bytes = 0;
  const auto done = storage::backup::read_keys({{0, view.revision}, view.state}, position, [&](mvcc::key_value kv) {
    bytes += kv.key.size() + kv.value->size();
    piece.kvs.push_back(std::make_shared<const mvcc::key_value>(std::move(kv)));
    return bytes < piece_bytes;
  });
  if (!done) return make_error(errc::storage_failed, done.error().text());
  keys_read += piece.kvs.size();
  piece.more = !*done;
  if (*done) stop({});
  return share(std::move(piece));
}

void backup_reader_state::check_recall() {
  constexpr caf::timespan interval = std::chrono::seconds(1);
  if (view.group->recalled) return stop(make_error(errc::unavailable, "the store member had to release its snapshot"));
  self->after("check_recall", interval, [this] { check_recall(); });
}

void backup_reader_state::stop(caf::error reason) {
  view.state.reset();
  self->quit(std::move(reason));
}

backup_reader_actor::behavior_type backup_reader(backup_reader_state::self_pointer self, viewable_actor member,
                                                 const caf::strong_actor_ptr& client) {
  self->monitor(client);
  self->monitor(member);
  self->state.member = std::move(member);
  self->set_down_handler([self](caf::down_msg&) {
    self->state.stop(make_error(errc::unavailable, "the store member or the backup has stopped"));
  });
  tell_state(self, [self] {
    return api::json::object{{"revision", self->state.view.revision}, {"keysRead", self->state.keys_read}};
  });
  return {
      [self](open_atom) -> caf::result<shared<command_response>> {
        const auto promise = self->make_promise<shared<command_response>>();
        start_task(self->state.open(promise));
        return promise;
      },
      [self](read_atom) { return self->state.read(); },
  };
}

} // namespace troupe::actors::store
