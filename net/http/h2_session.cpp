#include "net/http/h2_session.hpp"
#include "net/asio/guard.hpp"
#include "net/http/exchange.hpp"
#include "net/http/h1_head.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <deque>
#include <nghttp2/nghttp2.h>
#include <sys/types.h>
#include <vector>

namespace troupe::net::http {

/// One request and its answer within an HTTP/2 connection.
class h2_stream final : public exchange_sink {
public:
  h2_stream(h2_session& session, int id)
      : session_(session), id_(id), held_(session.core(), session.first_look()), charge_(session.link().account()) {
    charge_.add(connection_budget::request_bytes);
  }
  ~h2_stream() override;

  // The request, as nghttp2 delivers it.
  void header(std::string_view name, std::string_view value);
  /// The head is complete; `last`: there is no body.
  void head_complete(bool last);
  void data(std::string_view bytes);
  void request_complete();

  // The answer.
  void answer(exchange& of, int status, const headers& fields, std::shared_ptr<const std::string> body) override;
  void begin(exchange& of, int status, const headers& fields) override;
  void chunk(exchange& of, std::shared_ptr<const std::string> bytes) override;
  void finish(exchange& of) override;
  void abort(exchange& of) override;
  void upgrade(exchange& of, const headers& fields, std::shared_ptr<upgraded_stream> stream) override;
  void refuse(int status, std::string_view message);
  /// Copies up to `size` bytes of the answer; -1 if there is nothing yet. `last` tells that this was all.
  [[nodiscard]] std::ptrdiff_t read(char* into, std::size_t size, bool& last);
  /// The frame that ends the answer has gone to the connection.
  void answered();

  [[nodiscard]] bool awaits_request() const noexcept { return !dispatched_ && !refused_; }

  http::request request;
  std::shared_ptr<exchange> current;
  clock::time_point deadline = clock::time_point::max();  ///< for the rest of the request

private:
  void submit(int status, const headers& fields, bool body);
  void wake();

  h2_session& session_;
  int id_;
  std::string target_;
  std::size_t header_bytes_ = 0;
  holding held_;
  connection_charge charge_;
  std::deque<std::shared_ptr<const std::string>> out_;
  std::size_t offset_ = 0;
  bool dispatched_ = false, refused_ = false, finished_ = false, deferred_ = false, streaming_ = false,
       headers_too_large_ = false, no_room_ = false, complete_ = false;
};

namespace {

/// Per field, as RFC 9113 section 6.5.2 counts the size of a header list.
constexpr std::size_t field_overhead = 32;

nghttp2_nv field(std::string_view name, std::string_view value) {
  return {reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
          reinterpret_cast<std::uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NONE};
}

/// Fields that HTTP/2 forbids or that we set ourselves (RFC 9113 section 8.2.2).
bool hop_by_hop(std::string_view name) noexcept {
  for (const std::string_view each :
       {"connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade", "content-length", "date"})
    if (iequals(name, each)) return true;
  return false;
}

/// `find_first_of` would call `memchr` for each byte.
bool is_single_line(std::string_view value) noexcept {
  return value.find('\r') == value.npos && value.find('\n') == value.npos && value.find('\0') == value.npos;
}

ssize_t read_body(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t size, std::uint32_t* flags,
                        nghttp2_data_source* source, void*) {
  bool last = false;
  const auto n = static_cast<h2_stream*>(source->ptr)->read(reinterpret_cast<char*>(into), size, last);
  if (n < 0) return NGHTTP2_ERR_DEFERRED;
  if (last) *flags |= NGHTTP2_DATA_FLAG_EOF;
  return n;
}

} // namespace

h2_stream::~h2_stream() {
  if (current) current->detach(complete_);
}

void h2_stream::header(std::string_view name, std::string_view value) {
  header_bytes_ += name.size() + value.size() + field_overhead;
  if (header_bytes_ > session_.core().config.limits.header_bytes_max) {
    headers_too_large_ = true;
    request.fields = {};
    // Going on would only cost time; twice the limit is no misunderstanding.
    if (header_bytes_ > 2 * session_.core().config.limits.header_bytes_max)
      nghttp2_session_terminate_session(session_.native(), NGHTTP2_ENHANCE_YOUR_CALM);
    return;
  }
  if (header_bytes_ > free_head_bytes && !no_room_ && !held_.add(name.size() + value.size() + field_overhead)) {
    no_room_ = true;
    request.fields = {};
  }
  if (no_room_) return;
  if (name == ":method") request.method = value;
  else if (name == ":path") target_ = value;
  else if (name == ":authority") request.fields.set("host", value);
  else if (!name.starts_with(':')) request.fields.add(name, value);
}

void h2_stream::head_complete(bool last) {
  request.version = version::http_2;
  if (headers_too_large_) return refuse(431, "request header fields too large");
  if (no_room_) return refuse(503, no_room);
  if (request.method == "CONNECT") return refuse(405, "CONNECT is not supported");
  if (!h1::split_target(target_, request)) return refuse(400, "malformed request target");
  if (last) return;
  const auto limit = session_.core().config.limits.body_bytes_max;
  const auto length = request.fields.find("content-length");
  auto announced = text::leading_number<std::uint64_t>(length);
  if (announced > limit) return refuse(413, too_large_message(limit));
  if (!held_.pass_to(session_.introduce(request))) return refuse(503, no_room);
  deadline = session_.link().io().now() + session_.core().body_timeout(held_.whose());
  if (iequals(request.fields.find("expect"), "100-continue")) {
    const auto status = field(":status", "100");
    nghttp2_submit_headers(session_.native(), NGHTTP2_FLAG_NONE, id_, nullptr, &status, 1, nullptr);
    session_.touch();
  }
}

void h2_stream::data(std::string_view bytes) {
  if (refused_ || dispatched_) return;
  const auto limit = session_.core().config.limits.body_bytes_max;
  if (request.body.size() + bytes.size() > limit) return refuse(413, too_large_message(limit));
  if (!held_.add(bytes.size())) return refuse(503, no_room);
  request.body += bytes;
}

void h2_stream::request_complete() {
  if (refused_ || dispatched_) return;
  dispatched_ = true;
  deadline = clock::time_point::max();
  charge_.add(connection_budget::parsed_head_bytes(request));
  session_.dispatch(*this);
}

void h2_stream::refuse(int status, std::string_view message) {
  if (refused_) return;
  refused_ = true;
  session_.core().counters.bad_requests.fetch_add(1, std::memory_order_relaxed);
  auto body = session_.core().describe(status, message);
  std::string().swap(request.body);
  const auto fields = server_core::refusal_fields(status, body);
  finished_ = true;
  const bool bodiless = request.method == "HEAD";
  if (!bodiless) out_.push_back(std::make_shared<const std::string>(std::move(body.text)));
  submit(status, fields, !bodiless);
}

void h2_stream::submit(int status, const headers& fields, bool body) {
  char digits[8];
  const auto end = std::to_chars(digits, digits + sizeof digits, status).ptr;
  std::string length;
  std::vector<nghttp2_nv> block;
  block.reserve(fields.size() + 3);
  block.push_back(field(":status", {digits, static_cast<std::size_t>(end - digits)}));
  for (const auto& [name, value] : fields)
    if (!hop_by_hop(name) && h1::is_token(name) && is_single_line(value))
      block.push_back(field(name, value));
  block.push_back(field("date", session_.link().io().date()));
  if (finished_ && status != 204 && status != 304) {
    std::size_t total = 0;
    for (const auto& each : out_) total += each->size();
    length = std::to_string(total);
    block.push_back(field("content-length", length));
  }
  if (current && current->head()) {
    out_.clear();
    body = false;
  }
  nghttp2_data_provider source{};
  source.source.ptr = this;
  source.read_callback = &read_body;
  nghttp2_submit_response(session_.native(), id_, block.data(), block.size(), body ? &source : nullptr);
  session_.touch();
}

void h2_stream::answer(exchange&, int status, const headers& fields, std::shared_ptr<const std::string> body) {
  finished_ = true;
  const bool has_body = body && !body->empty() && status != 204 && status != 304;
  if (has_body) {
    charge_.add(body->size());
    out_.push_back(std::move(body));
  }
  submit(status, fields, has_body);
}

void h2_stream::begin(exchange& of, int status, const headers& fields) {
  streaming_ = !of.head();
  submit(status, fields, streaming_);
}

void h2_stream::chunk(exchange& of, std::shared_ptr<const std::string> bytes) {
  if (!streaming_) return of.sent(bytes->size());
  out_.push_back(std::move(bytes));
  wake();
}

void h2_stream::finish(exchange&) {
  finished_ = true;
  wake();
}

void h2_stream::wake() {
  if (deferred_) {
    deferred_ = false;
    nghttp2_session_resume_data(session_.native(), id_);
  }
  session_.touch();
}

void h2_stream::abort(exchange&) {
  nghttp2_submit_rst_stream(session_.native(), NGHTTP2_FLAG_NONE, id_, NGHTTP2_INTERNAL_ERROR);
  session_.touch();
}

void h2_stream::upgrade(exchange& of, const headers&, std::shared_ptr<upgraded_stream> stream) {
  // Not reached: requests of HTTP/2 are not marked upgradable.
  stream->ended();
  abort(of);
}

std::ptrdiff_t h2_stream::read(char* into, std::size_t size, bool& last) {
  std::size_t n = 0;
  while (n < size && !out_.empty()) {
    const auto piece = std::string_view(*out_.front()).substr(offset_);
    const auto take = std::min(piece.size(), size - n);
    std::memcpy(into + n, piece.data(), take);
    n += take;
    offset_ += take;
    if (take == piece.size()) {
      out_.pop_front();
      offset_ = 0;
    }
  }
  last = finished_ && out_.empty();
  if (n == 0 && !last) {
    deferred_ = true;
    return -1;
  }
  if (streaming_ && current) current->sent(n);
  return static_cast<std::ptrdiff_t>(n);
}

void h2_stream::answered() {
  complete_ = true;
  // The client may stop sending a body that nobody will read (RFC 9113 section 8.1).
  if (refused_ && !dispatched_)
    nghttp2_submit_rst_stream(session_.native(), NGHTTP2_FLAG_NONE, id_, NGHTTP2_NO_ERROR);
}

namespace {

/// A client may cancel this many streams in that time; more is an attack that makes us work for nothing ("rapid
/// reset").
constexpr unsigned resets_max = 1000;
constexpr auto reset_window = std::chrono::seconds(10);
/// Output is taken from nghttp2 while less than this is queued, so that it stays there, where flow control and resets
/// still reach it.
constexpr std::size_t queue_target = 64 * 1024;

h2_session& self(void* user) { return *static_cast<h2_session*>(user); }

h2_stream* stream_of(nghttp2_session* session, std::int32_t id) {
  return static_cast<h2_stream*>(nghttp2_session_get_stream_user_data(session, id));
}

bool opens_request(const nghttp2_frame* frame) {
  return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
}

int on_begin_headers(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
  if (!opens_request(frame)) return 0;
  nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, self(user).open_stream(frame->hd.stream_id));
  return 0;
}

int on_header(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name, std::size_t name_size,
              const std::uint8_t* value, std::size_t value_size, std::uint8_t, void*) {
  if (!opens_request(frame)) return 0;
  if (auto* stream = stream_of(session, frame->hd.stream_id))
    stream->header({reinterpret_cast<const char*>(name), name_size},
                   {reinterpret_cast<const char*>(value), value_size});
  return 0;
}

int on_data(nghttp2_session* session, std::uint8_t, std::int32_t id, const std::uint8_t* bytes, std::size_t size,
            void*) {
  if (auto* stream = stream_of(session, id)) stream->data({reinterpret_cast<const char*>(bytes), size});
  return 0;
}

int on_frame(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
  const bool last = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  switch (frame->hd.type) {
    case NGHTTP2_RST_STREAM: self(user).count_reset(); return 0;
    case NGHTTP2_HEADERS:
    case NGHTTP2_DATA: break;
    default: return 0;
  }
  auto* stream = stream_of(session, frame->hd.stream_id);
  if (stream == nullptr) return 0;
  if (opens_request(frame)) stream->head_complete(last);
  if (last) stream->request_complete();
  return 0;
}

int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void*) {
  if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
  if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) == 0) return 0;
  if (auto* stream = stream_of(session, frame->hd.stream_id)) stream->answered();
  return 0;
}

int on_stream_close(nghttp2_session* session, std::int32_t id, std::uint32_t, void* user) {
  nghttp2_session_set_stream_user_data(session, id, nullptr);
  self(user).close_stream(id);
  return 0;
}

nghttp2_session_callbacks* callbacks() {
  static nghttp2_session_callbacks* const made = [] {
    constexpr int failure = NGHTTP2_ERR_CALLBACK_FAILURE;
    nghttp2_session_callbacks* all = nullptr;
    nghttp2_session_callbacks_new(&all);
    nghttp2_session_callbacks_set_on_begin_headers_callback(all, &c_callback<&on_begin_headers, failure>);
    nghttp2_session_callbacks_set_on_header_callback(all, &c_callback<&on_header, failure>);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(all, &c_callback<&on_data, failure>);
    nghttp2_session_callbacks_set_on_frame_recv_callback(all, &c_callback<&on_frame, failure>);
    nghttp2_session_callbacks_set_on_frame_send_callback(all, &c_callback<&on_frame_sent, failure>);
    nghttp2_session_callbacks_set_on_stream_close_callback(all, &c_callback<&on_stream_close, failure>);
    return all;
  }();
  return made;
}

nghttp2_option* options() {
  static nghttp2_option* const made = [] {
    nghttp2_option* all = nullptr;
    nghttp2_option_new(&all);
    nghttp2_option_set_no_closed_streams(all, 1);
    return all;
  }();
  return made;
}

} // namespace

h2_session::h2_session(connection& link, std::shared_ptr<server_core> core, std::shared_ptr<const http::peer> peer)
    : link_(link), core_(std::move(core)), peer_(std::move(peer)) {
  nghttp2_session_server_new2(&session_, callbacks(), this, options());
}

h2_session::~h2_session() {
  streams_.clear();
  nghttp2_session_del(session_);
}

void h2_session::opened() {
  const auto& limits = core_->config.limits;
  const std::array<nghttp2_settings_entry, 3> settings{{
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits.streams_per_connection_max},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 256 * 1024},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, static_cast<std::uint32_t>(limits.header_bytes_max)},
  }};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, 1024 * 1024);
  link_.set_deadline(link_.io().now() + limits.header_timeout);
  touch();
}

void h2_session::received(std::string_view bytes) {
  const auto used =
      nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  if (used < 0) {
    core_->counters.bad_requests.fetch_add(1, std::memory_order_relaxed);
    return link_.end(ending::failed);
  }
  touch();
  plan_deadline();
}

void h2_session::fill() {
  while (link_.queued() < queue_target) {
    const std::uint8_t* bytes = nullptr;
    const auto size = nghttp2_session_mem_send(session_, &bytes);
    if (size < 0) return link_.end(ending::failed);
    if (size == 0) break;
    link_.send(std::string_view(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)));
  }
  check_end();
}

void h2_session::drained() { check_end(); }

void h2_session::check_end() {
  if (link_.ended() || link_.ending_soon()) return;
  const bool wants = nghttp2_session_want_read(session_) != 0 || nghttp2_session_want_write(session_) != 0;
  if (!wants) link_.end_after_flush();
}

h2_stream* h2_session::open_stream(int id) {
  auto made = std::make_unique<h2_stream>(*this, id);
  made->deadline = link_.io().now() + core_->config.limits.header_timeout;
  return streams_.emplace(id, std::move(made)).first->second.get();
}

sender h2_session::introduce(request& head) {
  head.peer = peer_;
  return sender_known_.of(*core_, head);
}

void h2_session::dispatch(h2_stream& stream) {
  core_->counters.requests.fetch_add(1, std::memory_order_relaxed);
  auto& request = stream.request;
  request.peer = peer_;
  sender_known_.identify(link_.account().get(), *core_, request);
  exchange::traits traits;
  traits.accepts_gzip = request.fields.has_token("accept-encoding", "gzip");
  traits.head = request.method == "HEAD";
  stream.current = std::make_shared<exchange>(link_.io().shared_from_this(), core_, &stream, traits);
  core_->dispatch(link_.io(), link_.account().get(), std::move(request), stream.current);
}

void h2_session::close_stream(int id) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  // nghttp2 may still be inside one of its own calls for this stream.
  link_.io().bury(std::shared_ptr<h2_stream>(std::move(found->second)));
  streams_.erase(found);
  plan_deadline();
}

void h2_session::count_reset() {
  const auto now = link_.io().now();
  if (now - reset_window_ > reset_window) {
    reset_window_ = now;
    resets_ = 0;
  }
  if (++resets_ == resets_max) nghttp2_session_terminate_session(session_, NGHTTP2_ENHANCE_YOUR_CALM);
}

void h2_session::plan_deadline() {
  if (link_.ended()) return;
  if (streams_.empty()) return link_.set_deadline(link_.io().now() + core_->config.limits.idle_timeout);
  auto first = clock::time_point::max();
  for (const auto& [id, stream] : streams_)
    if (stream->awaits_request()) first = std::min(first, stream->deadline);
  link_.set_deadline(first);
}

void h2_session::deadline_passed() {
  if (streams_.empty()) {
    nghttp2_session_terminate_session(session_, NGHTTP2_NO_ERROR);
    fill();
    return link_.end_after_flush();
  }
  for (const auto& [id, stream] : streams_) {
    if (!stream->awaits_request() || stream->deadline > link_.io().now()) continue;
    core_->counters.timeouts.fetch_add(1, std::memory_order_relaxed);
    stream->deadline = clock::time_point::max();
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
  }
  touch();
  plan_deadline();
}

void h2_session::peer_ended() { link_.end(ending::peer_closed); }

void h2_session::closed(ending) {
  auto gone = std::move(streams_);
  streams_.clear();
  for (auto& [id, stream] : gone) link_.io().bury(std::shared_ptr<h2_stream>(std::move(stream)));
}

void h2_session::retire() {
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_),
                        NGHTTP2_NO_ERROR, nullptr, 0);
  touch();
}

} // namespace troupe::net::http
