#include "net/streams/port_forward.hpp"
#include "net/http/target.hpp"
#include "net/streams/spdy_streams.hpp"
#include "net/websocket/handshake.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::net::streams {

namespace {
constexpr std::string_view raw_protocol = "portforward.k8s.io";
constexpr std::string_view tunnelled_protocol = "SPDY/3.1+portforward.k8s.io";
/// Each port has two channels, and the name of the last one is still a letter in the base64 protocol.
constexpr std::size_t ports_max = 37;

/// Of `ports=80,81&ports=82`; the words are those of Kubernetes.
tl::expected<std::vector<std::uint16_t>, refusal> ports_of(std::string_view query) {
  std::vector<std::uint16_t> out;
  for (const auto& [name, value] : http::parse_query(query)) {
    if (name != "ports") continue;
    for (const auto item : text::split(value, ',')) {
      const auto port = text::parse_integer<std::uint16_t>(item);
      if (!port) return tl::unexpected(refusal{400, fmt::format("unable to parse \"{}\" as a port", item)});
      if (*port == 0) return tl::unexpected(refusal{400, fmt::format("port \"{}\" must be > 0", item)});
      out.push_back(*port);
    }
  }
  if (out.empty()) return tl::unexpected(refusal{400, "query parameter \"port\" is required"});
  if (out.size() > ports_max) return tl::unexpected(refusal{400, "too many ports"});
  return out;
}

} // namespace

tl::expected<void, refusal> accept_port_forward(const http::request& what, const http::responder& answer,
                                                forward_acceptor acceptor) {
  std::shared_ptr<spdy::session> session;
  if (websocket::wants_upgrade(what)) {
    auto agreed = websocket::accept(what, {tunnelled_protocol, websocket::v4_name, websocket::v4_base64_name});
    if (!agreed) return tl::unexpected(refusal{agreed.error().status, std::move(agreed.error().message)});
    const bool tunnelled = agreed->protocol == tunnelled_protocol;
    auto ports = tunnelled ? std::vector<std::uint16_t>() : ports_of(what.query);
    if (!ports) return tl::unexpected(std::move(ports.error()));
    auto link = answer.upgrade(std::move(agreed->answer));
    if (!link) return tl::unexpected(refusal{400, "unable to upgrade the connection"});
    if (!tunnelled) {
      const auto protocol =
          websocket::parse_channel_protocol(agreed->protocol).value_or(websocket::channel_protocol::v4);
      std::make_shared<channel_forward>(std::move(link), protocol, std::move(*ports), std::move(acceptor))->start();
      return {};
    }
    auto socket = websocket::session::open(std::move(link), {});
    session = spdy::session::open(std::make_shared<tunnel>(std::move(socket)), spdy::role::server);
  } else {
    auto accepted = accept_spdy(what, answer, {raw_protocol});
    if (!accepted) return tl::unexpected(std::move(accepted.error()));
    session = std::move(*accepted);
  }
  std::make_shared<forward_session>(std::move(session), std::move(acceptor))->start();
  return {};
}

channel_pair::~channel_pair() {
  resume();
  end();
}

std::optional<std::size_t> channel_pair::write(std::string_view bytes) { return session_->write(2 * at_, bytes); }
void channel_pair::on_drained(std::function<void()> callback) { session_->on_drained(at_, std::move(callback)); }
void channel_pair::pause() {
  if (!paused_.exchange(true)) session_->pause();
}
void channel_pair::resume() {
  if (paused_.exchange(false)) session_->resume();
}
void channel_pair::end() { session_->finished(at_, {}); }
void channel_pair::fail(std::string_view message) { session_->finished(at_, message); }

channel_forward::channel_forward(http::byte_stream_ptr link, websocket::channel_protocol protocol,
                                 std::vector<std::uint16_t> ports, forward_acceptor acceptor)
    : socket_(websocket::session::open(std::move(link), {})), protocol_(protocol), ports_(std::move(ports)),
      acceptor_(std::move(acceptor)), connections_(ports_.size()), open_(ports_.size()) {}

void channel_forward::start() {
  const auto self = shared_from_this();
  socket_->on_drained([weak = weak_from_this()] {
    if (const auto alive = weak.lock()) alive->drained();
  });
  for (std::size_t i = 0; i < ports_.size(); ++i) {
    const char port[] = {static_cast<char>(ports_[i] & 0xff), static_cast<char>(ports_[i] >> 8)};
    for (const auto channel : {2 * i, 2 * i + 1})
      write(channel, {port, sizeof port});
  }
  for (std::size_t i = 0; i < ports_.size(); ++i) {
    auto callbacks = std::make_shared<forward_callbacks>(
        acceptor_.on_connection(ports_[i], std::make_shared<channel_pair>(self, i)));
    const std::lock_guard lock(mutex_);
    if (!connections_[i].ended) connections_[i].callbacks = std::move(callbacks);
  }
  socket_->start({.on_message = [self](websocket::opcode, std::string_view payload) { self->received(payload); },
                  .on_close = [self](websocket::close_code, std::string_view) { self->closed(); }});
}

std::optional<std::size_t> channel_forward::write(std::size_t channel, std::string_view bytes) {
  const auto kind = websocket::is_text(protocol_) ? websocket::opcode::text : websocket::opcode::binary;
  return socket_->send(kind, websocket::encode_channel(protocol_, static_cast<std::uint8_t>(channel), bytes));
}

void channel_forward::received(std::string_view payload) {
  const auto message = websocket::decode_channel(protocol_, payload);
  if (!message) return socket_->close(websocket::close_code::unsupported, "malformed channel message");
  const std::size_t at = message->channel / 2;
  if (message->channel % 2 != 0 || at >= ports_.size() || message->data.empty()) return;
  std::shared_ptr<forward_callbacks> callbacks;
  {
    const std::lock_guard lock(mutex_);
    callbacks = connections_[at].callbacks;
  }
  if (callbacks && callbacks->on_data) callbacks->on_data(message->data);
}

void channel_forward::finished(std::size_t at, std::string_view error) {
  connection last;
  bool all = false;
  {
    const std::lock_guard lock(mutex_);
    if (connections_[at].ended) return;
    std::swap(last, connections_[at]);
    connections_[at].ended = true;
    all = --open_ == 0;
  }
  if (!error.empty()) write(2 * at + 1, error);
  if (all) socket_->close();
}

void channel_forward::drained() {
  std::vector<std::function<void()>> all;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& each : connections_)
      if (each.drained) all.push_back(each.drained);
  }
  for (const auto& callback : all)
    callback();
}

void channel_forward::closed() {
  std::vector<connection> all;
  {
    const std::lock_guard lock(mutex_);
    for (auto& each : connections_) {
      all.push_back(std::exchange(each, {}));
      each.ended = true;
    }
  }
  const auto acceptor = std::exchange(acceptor_, {});
  for (const auto& each : all)
    if (each.callbacks && each.callbacks->on_close) each.callbacks->on_close();
  if (acceptor.on_close) acceptor.on_close();
}

void channel_forward::pause() {
  const std::lock_guard lock(mutex_);
  if (++paused_ == 1) socket_->pause();
}

void channel_forward::resume() {
  const std::lock_guard lock(mutex_);
  if (--paused_ == 0) socket_->resume();
}

void channel_forward::on_drained(std::size_t at, std::function<void()> callback) {
  const std::lock_guard lock(mutex_);
  connections_[at].drained.swap(callback);
}

namespace {

/// Pairs of which one stream has come and the other not.
constexpr std::size_t waiting_max = 256;

} // namespace

void tunnel::start(std::function<void(std::string_view)> on_data, std::function<void()> on_close) {
  socket_->start({
      .on_message =
          [socket = socket_.get(), on_data = std::move(on_data)](websocket::opcode kind, std::string_view payload) {
            if (kind == websocket::opcode::binary)
              on_data(payload);
            else
              socket->close(websocket::close_code::unsupported, "only binary messages are supported");
          },
      .on_close = [on_close = std::move(on_close)](websocket::close_code, std::string_view) { on_close(); },
  });
}

forward_pair::~forward_pair() {
  resume();
  end();
}

std::optional<std::size_t> forward_pair::write(std::string_view bytes) { return session_->wire().write(data_, bytes); }

void forward_pair::on_drained(std::function<void()> callback) { session_->on_drained(data_, std::move(callback)); }

void forward_pair::pause() {
  if (!paused_.exchange(true)) session_->pause();
}

void forward_pair::resume() {
  if (paused_.exchange(false)) session_->resume();
}

void forward_pair::end() {
  if (ended_.exchange(true)) return;
  session_->wire().end(data_);
  session_->wire().end(error_);
  session_->finished(data_);
}

void forward_pair::fail(std::string_view message) {
  if (ended_.exchange(true)) return;
  session_->wire().write(error_, message);
  session_->wire().end(error_);
  session_->wire().end(data_);
  session_->finished(data_);
}

void forward_session::start() {
  const auto self = shared_from_this();
  session_->start({
      .on_stream = [self](spdy::stream_id id, const spdy::header_list& fields) { self->opened(id, fields); },
      .on_reply = {},
      .on_data =
          [self](spdy::stream_id id, std::string_view bytes) {
            if (const auto found = self->find(id); found && found->on_data) found->on_data(bytes);
          },
      .on_end =
          [self](spdy::stream_id id) {
            if (const auto found = self->find(id); found && found->on_end) found->on_end();
          },
      .on_reset =
          [self](spdy::stream_id id) {
            if (const auto last = self->take(id); last && last->on_close) last->on_close();
          },
      .on_close = [self] { self->closed(); },
  });
  session_->on_drained([weak = weak_from_this()] {
    const auto alive = weak.lock();
    if (!alive) return;
    std::map<spdy::stream_id, std::function<void()>> all;
    {
      const std::lock_guard lock(alive->mutex_);
      all = alive->drained_;
    }
    for (const auto& [id, callback] : all)
      callback();
  });
}

void forward_session::opened(spdy::stream_id stream, const spdy::header_list& fields) {
  const auto type = spdy::find(fields, "streamtype");
  const auto port = text::leading_number<std::uint16_t>(spdy::find(fields, "port"));
  if ((type != "data" && type != "error") || port == 0 || waiting_.size() >= waiting_max)
    return session_->reset(stream, spdy::reset_status::refused_stream);
  std::string id(spdy::find(fields, "requestid"));
  // Clients without request ids open the data stream right after its error stream.
  if (id.empty()) id = std::to_string(type == "error" ? stream : stream - 2);
  auto& pair = waiting_[id];
  auto& place = type == "data" ? pair.data : pair.error;
  if (place != 0) return session_->reset(stream, spdy::reset_status::stream_in_use);
  place = stream;
  pair.port = port;
  session_->accept(stream);
  if (pair.data == 0 || pair.error == 0) return;
  const auto both = pair;
  waiting_.erase(id);
  connect(both);
}

void forward_session::connect(const half& both) {
  const auto pair = std::make_shared<forward_pair>(shared_from_this(), both.data, both.error);
  auto callbacks = std::make_shared<forward_callbacks>(acceptor_.on_connection(both.port, pair));
  const std::lock_guard lock(mutex_);
  if (!pair->ended()) open_.emplace(both.data, std::move(callbacks));
}

std::shared_ptr<forward_callbacks> forward_session::find(spdy::stream_id data) {
  const std::lock_guard lock(mutex_);
  const auto found = open_.find(data);
  return found == open_.end() ? nullptr : found->second;
}

std::shared_ptr<forward_callbacks> forward_session::take(spdy::stream_id data) {
  const std::lock_guard lock(mutex_);
  const auto found = open_.find(data);
  if (found == open_.end()) return nullptr;
  auto last = std::move(found->second);
  open_.erase(found);
  return last;
}

void forward_session::finished(spdy::stream_id data) {
  const auto last = take(data);
  std::function<void()> drained;
  const std::lock_guard lock(mutex_);
  if (const auto found = drained_.find(data); found != drained_.end()) {
    drained.swap(found->second);
    drained_.erase(found);
  }
}

void forward_session::closed() {
  std::map<spdy::stream_id, std::shared_ptr<forward_callbacks>> all;
  std::map<spdy::stream_id, std::function<void()>> drained;
  {
    const std::lock_guard lock(mutex_);
    all.swap(open_);
    drained.swap(drained_);
  }
  const auto acceptor = std::exchange(acceptor_, {});
  for (const auto& [id, callbacks] : all)
    if (callbacks->on_close) callbacks->on_close();
  if (acceptor.on_close) acceptor.on_close();
}

void forward_session::pause() {
  const std::lock_guard lock(mutex_);
  if (++paused_ == 1) session_->pause();
}

void forward_session::resume() {
  const std::lock_guard lock(mutex_);
  if (--paused_ == 0) session_->resume();
}

void forward_session::on_drained(spdy::stream_id data, std::function<void()> callback) {
  const std::lock_guard lock(mutex_);
  drained_[data] = std::move(callback);
}

} // namespace troupe::net::streams
