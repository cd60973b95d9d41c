#include "actors/runtime/cri/remote_session.hpp"
#include "actors/runtime/sessions.hpp"
#include <charconv>
#include <fmt/format.h>

namespace troupe::actors::cri {

namespace spdy = net::spdy;
using streams::channel;

namespace {

constexpr std::string_view protocol = "v4.channel.k8s.io";
constexpr std::chrono::seconds answer_limit{30};

} // namespace

std::optional<stream_url> parse_stream_url(std::string_view url) {
  constexpr std::string_view scheme = "http://";
  if (!url.starts_with(scheme)) return std::nullopt;
  url.remove_prefix(scheme.size());
  auto slash = url.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  auto place = url.substr(0, slash);
  auto colon = place.rfind(':');
  stream_url out;
  out.target = url.substr(slash);
  out.port = 80;
  if (colon != std::string_view::npos && place.back() != ']') {
    auto [end, ec] = std::from_chars(place.data() + colon + 1, place.data() + place.size(), out.port);
    if (ec != std::errc{} || end != place.data() + place.size()) return std::nullopt;
    place = place.substr(0, colon);
  }
  if (place.starts_with('[') && place.ends_with(']')) place = place.substr(1, place.size() - 2);
  out.host = place;
  return out.host.empty() ? std::nullopt : std::optional(std::move(out));
}

remote_session::remote_session(std::shared_ptr<runtime::io_thread> io, std::shared_ptr<net::http::loop> loop,
                               weak_handle<> session, streams::request what, stream_url where)
    : pump(std::move(session)), io_(std::move(io)), loop_(std::move(loop)), what_(std::move(what)),
      where_(std::move(where)) {}

void remote_session::start() {
  net::http::client_config to;
  to.host = where_.host;
  to.port = where_.port;
  client_ = net::http::client::make(loop_, std::move(to));
  net::http::client_request r;
  r.method = "POST";
  r.target = where_.target;
  r.timeout = answer_limit;
  r.fields.add("Connection", "Upgrade");
  r.fields.add("Upgrade", "SPDY/3.1");
  r.fields.add("X-Stream-Protocol-Version", protocol);
  client_->upgrade(std::move(r), [me = shared_from_this()](auto answer) {
    me->io_->post(
        [me, answer = std::make_shared<decltype(answer)>(std::move(answer))] { me->connected(std::move(*answer)); });
  });
}

void remote_session::connected(net::http::client_result<net::http::upgrade_result> answer) {
  if (over_) return;
  if (answer && answer->stream) {
    spdy_ = spdy::session::open(answer->stream, spdy::role::client);
    return open_streams();
  }
  over_ = true;
  auto why = !answer ? answer.error().message : fmt::format("{} {}", answer->response.status, answer->response.body);
  finish(runtime::failure_status("error dialing the runtime's streaming server: " + why));
}

void remote_session::open_streams() {
  auto post = [io = io_, weak = weak_from_this()](auto act) {
    io->post([weak, act = std::move(act)] {
      if (auto me = weak.lock()) act(*me);
    });
  };
  spdy_->start({.on_stream = {},
                .on_reply = {},
                .on_data =
                    [post](spdy::stream_id from, std::string_view bytes) {
                      post([from, copy = std::string(bytes)](remote_session& me) { me.received(from, copy); });
                    },
                .on_end = {},
                .on_reset = {},
                .on_close = [post] { post([](remote_session& me) { me.ended(); }); }});
  // More input may come when the socket has taken what there is.
  spdy_->on_drained([post] {
    post([](remote_session& me) {
      if (!me.over_ && me.under_way_ > 0)
        me.tell({runtime::pump_event::kind::credit, channel::in, {}, std::exchange(me.under_way_, 0)});
    });
  });
  auto open = [this](std::string_view type) { return spdy_->open_stream({{"streamtype", std::string(type)}}); };
  error_ = open("error");
  if (what_.in) in_ = open("stdin");
  if (what_.out) out_ = open("stdout");
  if (what_.err && !what_.tty) err_ = open("stderr");
  if (what_.tty) resize_ = open("resize");
  if (!early_size_.empty()) spdy_->write(resize_, early_size_);
  flush_input();
}

void remote_session::received(spdy::stream_id from, std::string_view bytes) {
  if (over_) return;
  if (from == error_) {
    constexpr std::size_t status_bytes_max = std::size_t{1} << 20;
    status_ += bytes.substr(0, status_bytes_max - status_.size());
    return;
  }
  credit_ -= static_cast<std::int64_t>(bytes.size());
  for (; !bytes.empty(); bytes.remove_prefix(std::min(bytes.size(), streams::chunk_limit)))
    say(from == err_ ? channel::err : channel::out, std::string(bytes.substr(0, streams::chunk_limit)));
  if (credit_ <= 0 && !std::exchange(paused_, true)) spdy_->pause();
}

/// The runtime closes the connection behind the status.
void remote_session::ended() {
  if (std::exchange(over_, true)) return;
  finish(status_.empty() ? runtime::failure_status("the runtime closed the stream without an exit status") : status_);
}

void remote_session::flush_input() {
  if (!spdy_ || in_ == 0) return;
  if (!early_.empty()) {
    under_way_ += static_cast<std::uint32_t>(early_.size());
    spdy_->write(in_, std::exchange(early_, {}));
  }
  if (input_ended_ && std::exchange(input_ended_, false)) spdy_->end(in_);
}

void remote_session::input(std::string bytes) {
  if (over_) return;
  early_ += bytes;
  if (early_.size() + under_way_ > streams::initial_credit + streams::chunk_limit) {
    finish("the client sent more input than it was allowed to");
    return stop();
  }
  flush_input();
}

void remote_session::end_input() {
  input_ended_ = true;
  flush_input();
}

void remote_session::resize(int width, int height) {
  auto size = fmt::format(R"({{"Width":{},"Height":{}}})", width, height);
  if (resize_ != 0)
    spdy_->write(resize_, size);
  else
    early_size_ = size;
}

void remote_session::grant(std::uint32_t bytes) {
  credit_ += bytes;
  if (credit_ > 0 && std::exchange(paused_, false)) spdy_->resume();
}

void remote_session::stop() {
  over_ = true;
  if (spdy_) spdy_->abort();
  if (client_) client_->close();
}

} // namespace troupe::actors::cri
