#include "actors/apiserver/sessions/list_session.hpp"
#include "actors/apiserver/http.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/apiserver/interface/negotiation.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::apiserver {

list_session_state::~list_session_state() {
  if (!response_) return;
  set_reserved(0);
  if (waits_for_memory) --response_->source.context->lists->waiting;
}

void list_session_state::open(std::shared_ptr<list_response> wanted) {
  response_ = std::move(wanted);
  if (!response_->encoder.is_protobuf()) measured_ = response_->items.size();
  response_->exchange->responder.on_close(ending_of(self->core()));
  self->defer("next_batch", [this] { resume(); });
  self->after("check_progress", short_stall_timeout, [this] { check_progress(); });
}

void list_session_state::resume() {
  if (response_->exchange->responder.closed()) return self->quit();
  if (busy_ || stream.pending() > 0) return;
  const std::span<const object_handle> items(response_->items);
  // The last part counts as reserved memory until it is sent.
  if (encoded_ == items.size()) {
    stream.finish();
    return self->quit();
  }
  for (; measured_ < items.size(); ++measured_) {
    const auto bytes = response_->encoder.known_size(*items[measured_]);
    if (bytes == 0) break;
    measured_bytes_ += bytes;
  }
  const auto batch = first_batch(items.subspan(measured_ < items.size() ? measured_ : encoded_));
  if (!reserve_for(batch)) return self->after("reserve_memory", std::chrono::milliseconds(20), [this] { resume(); });
  busy_ = true;
  start_task(step(batch));
}

bool list_session_state::reserve_for(std::span<const object_handle> batch) {
  const auto& context = *response_->source.context;
  std::size_t bytes = 0;
  for (const auto& item : batch)
    bytes += item->text_bytes();
  set_reserved(part_.size());
  // A session that holds an unfinished part never waits, so sessions cannot wait for each other.
  const bool must_wait = part_.empty() && bytes >= batch_bytes &&
                         context.lists->bytes >= context.env->memory()->share(32, 4 << 20, 256 << 20);
  if (std::exchange(waits_for_memory, must_wait) != must_wait) context.lists->waiting += must_wait ? 1 : -1;
  // A batch exists as stored text, as documents and as the response.
  if (!must_wait) set_reserved(part_.size() + 3 * bytes);
  return !must_wait;
}

void list_session_state::set_reserved(std::size_t bytes) {
  auto& all = *response_->source.context->lists;
  const auto change = bytes - std::exchange(reserved_, bytes); // A decrease wraps around.
  all.bytes += change;
  all.account.add(static_cast<std::int64_t>(change));
}

task<> list_session_state::step(std::span<const object_handle> batch) {
  const auto loaded = co_await response_->source.load(self->core(), batch);
  if (!loaded) co_return fail(loaded.error());
  const bool measures = measured_ < response_->items.size();
  for (std::size_t i = 0; measures && i < batch.size(); ++i, ++measured_)
    measured_bytes_ += response_->encoder.measure(*(*loaded)[i], *batch[i]);
  const auto sent = parts;
  if (!measures || batch.size() == response_->items.size()) encode(*loaded);
  busy_ = false;
  // After a part, the stream resumes the session.
  if (parts == sent) self->defer("next_batch", [this] { resume(); });
}

void list_session_state::encode(const std::vector<object_handle>& objects) {
  auto& encoder = response_->encoder;
  if (encoded_ == 0) part_ = encoder.head(measured_bytes_);
  if (response_->items.size() > objects.size()) part_.reserve(batch_bytes + batch_bytes / 8);
  const auto start = part_.size();
  for (const auto& object : objects) {
    encoder.append(part_, *object);
    response_->items[encoded_++] = {};
  }
  encoded_bytes_ += part_.size() - start;
  const bool last = encoded_ == response_->items.size();
  if (last && encoder.is_protobuf() && encoded_bytes_ != measured_bytes_)
    return fail(
        api::internal_error("two conversions of the same object gave different results; request the list as JSON"));
  if (last) part_ += encoder.tail();
  const auto& trail = response_->exchange->trail;
  const bool is_logged = parts == 0 && trail && trail->level() == policies::audit::level::request_response;
  if (last || part_.size() >= (is_logged ? audit::trail::list_bytes_max : batch_bytes / 2)) send_part(last);
}

void list_session_state::send_part(bool last) {
  constexpr std::size_t depth_of_items = 2;
  const auto& exchange = *response_->exchange;
  const bool first = parts++ == 0;
  auto part = std::exchange(part_, {});
  if (response_->indented && !response_->encoder.is_protobuf())
    part = policies::routing::indent_json(part, first ? 0 : depth_of_items);
  if (first && last) {
    exchange.responder.respond(200, std::move(response_->fields), std::move(part));
    return self->quit();
  }
  if (first) {
    if (exchange.request.fields.has_token("accept-encoding", "gzip")) {
      gzip_.emplace();
      response_->fields.set("Content-Encoding", "gzip");
      response_->fields.add("Vary", "Accept-Encoding");
    }
    // Only one part is pending, so the server's limit for streams is not needed.
    stream = exchange.responder.stream(200, std::move(response_->fields), SIZE_MAX);
    stream.on_drained([me = weak_handle<list_session_actor>(self)] { me.notify(drained_atom::value); });
  }
  if (gzip_) part = gzip_->write(part, last);
  set_reserved(part.capacity());
  if (!stream.write(std::move(part))) self->quit();
}

/// After the first part, only a broken response can tell the client that the list is incomplete.
void list_session_state::fail(const api::status& error) {
  if (stream) {
    spdlog::warn("apiserver: list_aborted type={} error={}", response_->source.type->resource.text(), error.message);
    stream.abort();
  } else {
    respond_error(*response_->exchange, error);
  }
  self->quit();
}

void list_session_state::check_progress() {
  const std::pair progress(parts, stream.pending());
  const bool stalls = std::exchange(last_progress_, progress) == progress && progress.second > 0;
  stalled_ = stalls ? stalled_ + short_stall_timeout : caf::timespan::zero();
  if (stalled_ >= (response_->source.context->lists->waiting > 0 ? short_stall_timeout : stall_timeout))
    return fail(api::timeout("the client has stopped reading"));
  self->after("check_progress", short_stall_timeout, [this] { check_progress(); });
}

list_session_actor::behavior_type list_session(list_session_state::self_pointer self,
                                               std::shared_ptr<list_response> response) {
  self->state.open(std::move(response));
  tell_state(self, [self] {
    return api::json::object{{"parts", self->state.parts},
                             {"unsentBytes", self->state.stream.pending()},
                             {"waitsForMemory", self->state.waits_for_memory}};
  });
  return {
      [self](drained_atom) { self->state.resume(); },
  };
}

} // namespace troupe::actors::apiserver
