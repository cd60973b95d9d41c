#include "actors/apiserver/sessions/list_session.hpp"
#include "actors/apiserver/http.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/apiserver/interface/negotiation.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::apiserver {

namespace {

using list_shape = policies::routing::representation::shape;

bool logs_list_body(const http_exchange& exchange) {
  return exchange.trail && exchange.trail->level() == policies::audit::level::request_response;
}

bool accepts_gzip_list(const http_exchange& exchange) {
  return exchange.request.fields.has_token("accept-encoding", "gzip");
}

/// Returns about one batch. It ends at the name with the lowest hash, so that a new or deleted object changes only
/// nearby runs. Metadata is about half of an object.
std::span<const object_handle> first_run(std::span<const object_handle> items, list_shape shape) {
  const auto target = shape == list_shape::object ? batch_bytes : 2 * batch_bytes;
  std::size_t bytes = 0, count = 0, lowest = SIZE_MAX;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (items[i]->is_partial()) return first_batch(items);
    bytes += items[i]->text_bytes();
    if (bytes < target / 2) continue;
    if (const auto hash = std::hash<std::string_view>{}(items[i]->name()); hash <= lowest) {
      lowest = hash;
      count = i + 1;
    }
    if (bytes >= target + target / 2) return items.first(count);
  }
  return items;
}

} // namespace

list_session_state::~list_session_state() {
  if (!response_) return;
  set_reserved(0);
  if (waits_for_memory) --response_->source.context->lists->waiting;
}

void list_session_state::open(std::shared_ptr<list_response> wanted) {
  response_ = std::move(wanted);
  if (!response_->encoder.is_protobuf()) measured_ = response_->items.size();
  uses_runs_ = accepts_gzip_list(*response_->exchange) && !logs_list_body(*response_->exchange) &&
               !response_->indented && response_->encoder.shape() != list_shape::table &&
               !fits_in(response_->items, 4 * batch_bytes);
  // A list that is larger than the cache of encodings could evict its own runs before it sends them.
  const auto cache_bytes = response_->source.context->env->memory()->share(64, 1 << 20, api::encoding_bytes_max);
  measures_runs_ = uses_runs_ && response_->encoder.is_protobuf() && fits_in(response_->items, cache_bytes) &&
                   is_servable(*response_->source.type, response_->items);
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
  for (; !measures_runs_ && measured_ < items.size(); ++measured_) {
    const auto bytes = response_->encoder.known_size(*items[measured_]);
    if (bytes == 0) break;
    measured_bytes_ += bytes;
  }
  const auto rest = items.subspan(measured_ < items.size() ? measured_ : encoded_);
  const auto batch = uses_runs_ ? first_run(rest, response_->encoder.shape()) : first_batch(rest);
  if (!reserve_for(batch)) return self->after("reserve_memory", std::chrono::milliseconds(20), [this] { resume(); });
  busy_ = true;
  start_task(step(batch));
}

bool list_session_state::reserve_for(std::span<const object_handle> batch) {
  const auto& context = *response_->source.context;
  std::size_t bytes = 0;
  for (const auto& item : batch)
    bytes += item->text_bytes();
  const auto unsent = compressed_.size() + part_.size();
  set_reserved(unsent);
  // A session that holds an unfinished part never waits, so sessions cannot wait for each other.
  const bool must_wait = unsent == 0 && (uses_runs_ || bytes >= batch_bytes) &&
                         context.lists->bytes >= context.env->memory()->share(32, 4 << 20, 256 << 20);
  if (std::exchange(waits_for_memory, must_wait) != must_wait) context.lists->waiting += must_wait ? 1 : -1;
  // A batch exists as stored text, as documents and as the response.
  if (!must_wait) set_reserved(unsent + 3 * bytes);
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
  // A loaded or converted object exists only for this list, so no other list could reuse its run.
  const bool is_run =
      uses_runs_ && std::ranges::equal(*loaded, batch, {}, &object_handle::pointer, &object_handle::pointer);
  if (measures) measure(*loaded, is_run);
  const auto sent = parts;
  if (!measures || batch.size() == response_->items.size()) encode(*loaded, is_run);
  busy_ = false;
  // After a part, the stream resumes the session.
  if (parts == sent) self->defer("next_batch", [this] { resume(); });
}

void list_session_state::measure(const std::vector<object_handle>& objects, bool is_run) {
  auto& encoder = response_->encoder;
  if (is_run && measures_runs_) {
    std::string plain;
    const auto run = encoder.compress_run(plain, std::vector<api::object_ptr>(objects.begin(), objects.end()));
    measured_bytes_ += run ? run->plain_bytes : plain.size();
    measured_ += objects.size();
    if (run && !run->compresses_well()) uses_runs_ = measures_runs_ = false;
    return;
  }
  for (const auto& object : objects)
    measured_bytes_ += encoder.measure(*object, *response_->items[measured_++]);
}

void list_session_state::append_run(const std::vector<object_handle>& objects) {
  const auto start = part_.size();
  const auto run = response_->encoder.compress_run(part_, std::vector<api::object_ptr>(objects.begin(), objects.end()));
  encoded_bytes_ += run ? run->plain_bytes : part_.size() - start;
  if (!run) return;
  if (!gzip_) gzip_.emplace();
  compressed_ += gzip_->write(part_, false);
  part_.clear();
  gzip_->append(compressed_, *run);
  // The stream's own writer skips data that compresses poorly.
  uses_runs_ = run->compresses_well();
}

void list_session_state::encode(const std::vector<object_handle>& objects, bool is_run) {
  auto& encoder = response_->encoder;
  if (encoded_ == 0) part_ = encoder.head(measured_bytes_);
  if (is_run) {
    append_run(objects);
  } else {
    if (response_->items.size() > objects.size()) part_.reserve(batch_bytes + batch_bytes / 8);
    const auto start = part_.size();
    for (const auto& object : objects)
      encoder.append(part_, *object);
    encoded_bytes_ += part_.size() - start;
  }
  for (std::size_t i = 0; i < objects.size(); ++i)
    response_->items[encoded_++] = {};
  const bool last = encoded_ == response_->items.size();
  if (last && encoder.is_protobuf() && encoded_bytes_ != measured_bytes_)
    return fail(
        api::internal_error("two conversions of the same object gave different results; request the list as JSON"));
  if (last) part_ += encoder.tail();
  const bool is_logged = parts == 0 && logs_list_body(*response_->exchange);
  const auto longest = std::max(compressed_.size(), part_.size());
  if (last || longest >= (is_logged ? audit::trail::list_bytes_max : batch_bytes / 2)) send_part(last);
}

void list_session_state::send_part(bool last) {
  constexpr std::size_t depth_of_items = 2;
  const auto& exchange = *response_->exchange;
  const bool first = parts == 0;
  auto part = std::exchange(part_, {});
  if (response_->indented && !response_->encoder.is_protobuf())
    part = policies::routing::indent_json(part, first ? 0 : depth_of_items);
  if (first && last && !gzip_) {
    ++parts;
    exchange.responder.respond(200, std::move(response_->fields), std::move(part));
    return self->quit();
  }
  if (first) {
    if (accepts_gzip_list(exchange)) {
      if (!gzip_) gzip_.emplace();
      response_->fields.set("Content-Encoding", "gzip");
      response_->fields.add("Vary", "Accept-Encoding");
    }
    // Only one part is pending, so the server's limit for streams is not needed.
    stream = exchange.responder.stream(200, std::move(response_->fields), SIZE_MAX);
    stream.on_drained([me = weak_handle<list_session_actor>(self)] { me.notify(drained_atom::value); });
  }
  if (gzip_) part = gzip_->write(part, last);
  if (!compressed_.empty()) part = std::exchange(compressed_, {}) + part;
  set_reserved(part.capacity());
  // Each write wakes two threads, so short compressed parts are sent together.
  if (gzip_ && !first && !last && part.size() < batch_bytes / 4) return compressed_.swap(part);
  ++parts;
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
