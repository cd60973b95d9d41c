#include "actors/framework/events/recorder.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/framework/health/problems/events_dropped.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::events {

namespace {
const apiserver::resource_path events_path{"", "v1", "events"};

api::object_key key_of(const api::json::object& event) { return corev1::event(event).key(); }

std::size_t bytes_of(const recorder_state::pending& p) {
  constexpr std::size_t document_bytes = 2048;
  return document_bytes + corev1::event(p.write.event).message().size();
}
} // namespace

void recorder_state::write_queue::push_back(pending p) { bytes_ += bytes_of(writes_.emplace_back(std::move(p))); }

void recorder_state::write_queue::push_front(pending p) { bytes_ += bytes_of(writes_.emplace_front(std::move(p))); }

bool recorder_state::write_queue::merge(const api::json::object& event) {
  const auto key = key_of(event);
  const auto found =
      std::find_if(writes_.rbegin(), writes_.rend(), [&](const pending& p) { return key_of(p.write.event) == key; });
  if (found == writes_.rend()) return false;
  bytes_ -= bytes_of(*found);
  found->write.event = event;
  bytes_ += bytes_of(*found);
  return true;
}

recorder_state::pending recorder_state::write_queue::take() {
  auto first = std::move(writes_.front());
  writes_.pop_front();
  bytes_ -= bytes_of(first);
  return first;
}

void recorder_state::drop(const std::string& cause) {
  ++dropped;
  problems.record(health::events_dropped, "", "some Events were not stored: " + cause);
}

void recorder_state::record_audit(const report& r) {
  if (audits.bytes() >= config.audit_bytes_max) {
    drop("the queue of audit Events is full");
    spdlog::error("events: audit_dropped reason={} message=\"{}\"", r.what.reason, r.what.message);
    return;
  }
  audits.push_back({r.who, *correlator.observe(r.what, env->now()), 0, true});
  push();
}

void recorder_state::record(const report& r) {
  if (policies::node::is_audit(r.what)) return record_audit(r);
  const std::size_t waiting_max = tunable("events.waiting", config.waiting_max, 2);
  if (waiting.size() >= waiting_max || waiting.bytes() >= config.waiting_bytes_max) return drop("the queue is full");
  auto write = correlator.observe(r.what, env->now());
  if (!write) return;
  if (waiting.empty() && !r.what.warning && config.batch_delay.count() > 0) batch_timer.start(config.batch_delay);
  // In one batch, a patch could overtake the creation of its Event.
  const bool is_merged = write->repeat && batch_timer.is_pending() && waiting.merge(write->event);
  if (!is_merged) waiting.push_back({r.who, std::move(*write), 0});
  if (r.what.warning || waiting.size() >= std::min(config.in_flight_max, waiting_max / 2)) batch_timer.cancel();
  push();
}

void recorder_state::push() {
  if (api && !audit_under_way && !audits.empty() && !retry_timer.is_pending()) {
    auto next = audits.take();
    audit_under_way = true;
    send(std::move(next));
  }
  while (api && in_flight < tunable("events.in_flight", config.in_flight_max) && !waiting.empty() &&
         !retry_timer.is_pending() && !batch_timer.is_pending()) {
    auto next = waiting.take();
    send(std::move(next));
  }
}

void recorder_state::send(pending p) {
  if (!p.audit) ++in_flight;
  auto& event = p.write.event;
  auto call = p.write.repeat
                ? apiserver::merge_patch(p.who, events_path, key_of(event), policies::node::event_patch(event))
                : apiserver::create(p.who, events_path, event);
  auto job = std::make_shared<pending>(std::move(p));
  apiserver::client(self->core(), api, config.call_timeout).execute(call)
    .then(
      [this, job](const shared<apiserver::reply>& reply) {
        ended(*job);
        finished(*job, *reply);
        push();
      },
      [this, job](caf::error&) {
        ended(*job);
        failed(*job);
      });
}

void recorder_state::ended(const pending& p) {
  if (p.audit) audit_under_way = false;
  else --in_flight;
}

void recorder_state::finished(pending& p, const apiserver::reply& reply) {
  if (reply.ok()) return;
  if (reply.code == 404 && p.write.repeat) { // The Event has expired: begin a new one under its name.
    p.write.repeat = false;
    waiting.push_front(std::move(p));
  } else if (reply.code == 429 || reply.code >= 500) {
    failed(p);
  } else if (p.audit && reply.code != 409) { // One that is there was written by a try whose answer got lost.
    drop(std::string(reply.message()));
    spdlog::error("events: audit_refused code={} message=\"{}\"", reply.code, corev1::event(p.write.event).message());
  } else if (reply.code != 404 && reply.code != 409 && !apiserver::has_status_cause(reply, "NamespaceTerminating")) {
    drop(std::string(reply.message())); // The Events of a namespace that is being deleted are no loss.
  }
}

void recorder_state::failed(pending& p) {
  if (p.audit) {
    audits.push_front(std::move(p));
    return wait_a_while();
  }
  if (++p.tries >= tunable("events.retries", config.tries_max)) drop("the API server is unavailable");
  else waiting.push_front(std::move(p));
  wait_a_while();
}

void recorder_state::wait_a_while() { retry_timer.start(config.retry_after); }

namespace {

api::json::object describe(const recorder_state& s) {
  return {{"apiServer", bool(s.api)},
          {"waiting", s.waiting.size()},
          {"auditsWaiting", s.audits.size()},
          {"writesUnderWay", s.in_flight},
          {"dropped", s.dropped}};
}

} // namespace

recorder_actor::behavior_type recorder(recorder_state::self_pointer self, environment_ptr env,
                                       directory::directory_actor dir, recorder_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = config;
  dependencies(self, dir).bind(roles::api_server, s.api, [&s] { s.push(); });
  tell_state(self, [self] { return describe(self->state); });
  return {
    [self](event_atom, const shared<report>& r) { self->state.record(*r); },
  };
}

void record(const recorder_actor& to, const apiserver::user& who, std::string_view component, std::string_view host,
            const api::object& object, bool warning, std::string_view reason, std::string message,
            std::string_view field_path) {
  if (!to) return;
  report r{who,
           {policies::node::reference_to(object, field_path), warning, std::string(reason), std::move(message),
            std::string(component), std::string(host)}};
  const tracing::scope untraced({}, "event"); // The recorder writes the Events of all objects from one queue.
  actors::notify(to, event_atom::value, share(std::move(r)));
}

} // namespace troupe::actors::events
