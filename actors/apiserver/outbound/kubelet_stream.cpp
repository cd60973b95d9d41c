#include "actors/apiserver/outbound/kubelet_stream.hpp"
#include "actors/apiserver/sessions/node_limits.hpp"
#include "actors/framework/base/inspect.hpp"

namespace troupe::actors::outbound {

namespace {

/// Stops reading until the actor has passed on what was read. Runs on the I/O thread, before the actor gets the bytes.
void pause_link(const std::weak_ptr<net::http::byte_stream>& link) {
  if (const auto open = link.lock()) open->pause();
}

} // namespace

kubelet_stream_state::~kubelet_stream_state() {
  if (link_) link_->abort();
}

void kubelet_stream_state::open(const kubelet_connection& to, untyped_promise promise) {
  opened_ = std::move(promise);
  if (http_) return;
  http_ = to.client(wanted.pod.empty() ? wanted.port : std::uint16_t{0});
  http_->upgrade(kubelet_request_for(wanted), [this, to, me = weak_handle<io_task_actor>(self)](const auto& result) {
    run_in(me, [this, to, result] { connected(to, result); });
  });
}

void kubelet_stream_state::connected(const kubelet_connection& to,
                                     const net::http::client_result<net::http::upgrade_result>& result) {
  if (!result || !result->stream) {
    opened_.deliver(result ? to.failure(result->response) : to.failure(result.error()));
    return self->quit();
  }
  link_ = result->stream;
  link_->on_drained([this, me = weak_handle<io_task_actor>(self)] {
    run_in(me, [this] {
      if (owed_ > 0 && link_->pending() == 0) self->send_untyped(peer, credit_atom::value, std::exchange(owed_, 0));
    });
  });
  if (wanted.what == streams::kind::logs || wanted.pod.empty())
    start_plain(result->response.fields);
  else
    start_spdy();
  opened_.deliver();
}

void kubelet_stream_state::start_spdy() {
  using streams::channel;
  const auto me = weak_handle<io_task_actor>(self);
  const auto ended = [this, me](net::spdy::stream_id id) { run_in(me, [this, id] { stream_ended(id); }); };
  spdy_ = net::spdy::session::open(link_, net::spdy::role::client);
  spdy_->start({.on_data =
                    [this, me, link = std::weak_ptr(link_)](net::spdy::stream_id id, std::string_view bytes) {
                      pause_link(link);
                      run_in(me, [this, id, copy = std::string(bytes)] {
                        if (const auto found = incoming_.find(id); found != incoming_.end())
                          received(found->second, copy);
                        flush();
                      });
                    },
                .on_end = ended,
                .on_reset = ended,
                .on_close = [this, me] { run_in(me, [this] { disconnected(); }); }});
  const auto open = [this](const char* type) {
    net::spdy::header_list fields{{"streamtype", type}};
    if (wanted.what == streams::kind::port_forward) {
      fields.emplace_back("port", std::to_string(wanted.port));
      fields.emplace_back("requestid", "0");
    }
    return spdy_->open_stream(fields);
  };
  incoming_[open("error")] = channel::status;
  if (wanted.what == streams::kind::port_forward) {
    outgoing_[channel::in] = open("data");
    incoming_[outgoing_[channel::in]] = channel::out;
    return;
  }
  if (wanted.in) outgoing_[channel::in] = open("stdin");
  if (wanted.out) incoming_[open("stdout")] = channel::out;
  if (wanted.err) incoming_[open("stderr")] = channel::err;
  if (wanted.tty) outgoing_[channel::resize] = open("resize");
}

void kubelet_stream_state::start_plain(const net::http::headers& response) {
  using net::http::h1::framing;
  body_ = {response.has_token("transfer-encoding", "chunked") ? framing::chunked : framing::until_close, 0};
  const auto me = weak_handle<io_task_actor>(self);
  link_->start(
      [this, me, link = std::weak_ptr(link_)](std::string_view bytes) {
        pause_link(link);
        run_in(me, [this, copy = std::string(bytes)] { received_plain(copy); });
      },
      [this, me] { run_in(me, [this] { disconnected(); }); });
}

void kubelet_stream_state::received_plain(std::string_view bytes) {
  using state = net::http::h1::body_reader::state;
  while (!ended_) {
    const auto piece = body_.feed(bytes);
    if (piece && piece->state == state::more) break;
    failed_ = !piece;
    ended_ = !piece || piece->state == state::done;
    if (!ended_) received(streams::channel::out, piece->data);
  }
  flush();
}

void kubelet_stream_state::received(streams::channel to, std::string_view bytes) {
  if (to == streams::channel::status) {
    apiserver::append_node_status(status_, bytes);
    return;
  }
  for (std::size_t at = 0; at < bytes.size(); at += streams::chunk_limit)
    output_.emplace_back(to, bytes.substr(at, streams::chunk_limit));
}

void kubelet_stream_state::stream_ended(net::spdy::stream_id id) {
  if (incoming_.erase(id) == 0 || !incoming_.empty()) return;
  ended_ = true;
  failed_ = wanted.what != streams::kind::port_forward && status_.empty();
  flush();
}

void kubelet_stream_state::disconnected() {
  if (std::exchange(ended_, true)) return;
  failed_ = spdy_ ? status_.empty() : !body_.complete_at_end();
  flush();
}

void kubelet_stream_state::flush() {
  for (; !output_.empty() && credit_ >= std::ssize(output_.front().second); output_.pop_front()) {
    auto& [to, bytes] = output_.front();
    credit_ -= std::ssize(bytes);
    self->send_untyped(peer, data_atom::value, to, std::move(bytes));
  }
  if (!output_.empty() || !link_) return;
  if (!ended_) return link_->resume();
  // If `status` stays open, the client's end reports that the output may be incomplete.
  if (!failed_) {
    if (!status_.empty()) self->send_untyped(peer, data_atom::value, streams::channel::status, std::move(status_));
    self->send_untyped(peer, close_atom::value, streams::channel::status);
  }
  self->quit();
}

void kubelet_stream_state::grant(std::uint32_t bytes) {
  credit_ += bytes;
  flush();
}

void kubelet_stream_state::from_client(streams::channel from, const std::string& bytes) {
  if (!link_) return;
  if (from == streams::channel::in) owed_ += static_cast<std::uint32_t>(bytes.size());
  if (!spdy_)
    link_->write(bytes);
  else if (const auto found = outgoing_.find(from); found != outgoing_.end())
    spdy_->write(found->second, bytes);
}

void kubelet_stream_state::client_closed(streams::channel which) {
  if (const auto found = outgoing_.find(which); found != outgoing_.end()) spdy_->end(found->second);
}

api::json::object kubelet_stream_state::describe() const {
  return {{"namespace", wanted.ns}, {"pod", wanted.pod}, {"connected", bool(link_)},
          {"ended", ended_},        {"credit", credit_}, {"outputWaits", output_.size()}};
}

kubelet_stream_actor::behavior_type kubelet_stream(kubelet_stream_state::self_pointer self,
                                                   const kubelet_connection& to, streams::request wanted,
                                                   const caf::actor& peer) {
  self->state.wanted = std::move(wanted);
  self->state.peer = peer;
  self->monitor(peer);
  self->set_down_handler([=](caf::down_msg&) { self->quit(); });
  tell_state(self, [self] { return self->state.describe(); });
  return {
      [=](open_atom) -> caf::result<void> {
        auto promise = self->make_untyped_promise();
        self->state.open(to, promise);
        return promise;
      },
      [=](data_atom, streams::channel from, const std::string& bytes) { self->state.from_client(from, bytes); },
      [=](close_atom, streams::channel which) { self->state.client_closed(which); },
      [=](credit_atom, std::uint32_t bytes) { self->state.grant(bytes); },
      [](const io_task& work) { work.run(); },
  };
}

} // namespace troupe::actors::outbound
