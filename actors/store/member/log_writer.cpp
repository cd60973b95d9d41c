#include "actors/store/member/log_writer.hpp"
#include "actors/framework/base/caller_thread.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/store/member/shard_files.hpp"
#include <caf/actor_clock.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::store {

log_writer_actor::behavior_type log_writer(stateful<log_writer_state, log_writer_actor::base>* self,
                                           std::shared_ptr<shard_files> files, std::uint64_t id,
                                           log_listener_actor shard) {
  // A weak address: the shard holds the writer, and a strong handle here would keep both alive for ever.
  const bool own_thread = files->directory != nullptr;
  auto answer = [self, own_thread, listener = weak_handle(shard)](auto tag, auto done) {
    auto to = listener.lock();
    if (!to) return;
    if (!own_thread) return self->send(to, tag, std::move(done));
    // This thread is awake: a shard that waits for nothing else goes on in it.
    caller_thread(self->system(), {.turns = 1, .messages = 1}).send(to, tag, std::move(done));
  };
  // No share in the files, which the behavior has: this lives longer, and who opens them next would find them locked.
  tell_state(self, [id, of = files.get()] {
    return api::json::object{{"shard", of->shard}, {"writer", id}, {"failed", of->log_failed()}};
  });
  return {
    [=](write_atom, const write_job& job) {
      tracing::set_work(tracing::category::disk);
      write_done done{job.upto, {}};
      bool mine = files->write_as(id, [&] {
        auto ok = files->write_log(job.records, [self] { return self->clock().now().time_since_epoch(); });
        if (!ok) done.error = ok.error().text();
      });
      if (mine) answer(written_atom::value, std::move(done));
    },
    [=](trim_atom, const trim_job& job) {
      trim_done done{job.upto, {}};
      bool mine = files->write_as(id, [&] {
        auto ok = files->log->compact(job.upto, job.keep_from);
        if (!ok) done.error = ok.error().text();
      });
      if (mine) answer(trimmed_atom::value, std::move(done));
    }};
}

} // namespace troupe::actors::store
