#include "actors/apiserver/outbound/stock_kubelet.hpp"
#include "actors/apiserver/outbound/kubelet_client.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "net/http/h1_body.hpp"
#include "net/spdy/session.hpp"
#include "policies/metrics/interface/summary.hpp"
#include <algorithm>
#include <deque>
#include <fmt/format.h>
#include <map>

namespace troupe::actors::outbound {

using kubelet_stream_actor = streams::end_actor::extend_with<io_task_actor>::extend<
    /// Connects, and responds when the kubelet has accepted the session.
    caf::reacts_to<open_atom>>;

/// The node's end of one session with a stock kubelet. Exec, attach and port-forward use SPDY, and logs are the body
/// of a response. A port of the node itself is a plain TCP connection.
class kubelet_stream_state {
public:
  static inline const char* name = "kubelet_stream";
  using self_pointer = stateful<kubelet_stream_state, kubelet_stream_actor::base>*;
  explicit kubelet_stream_state(self_pointer s) : self(s) {}
  ~kubelet_stream_state();

  void open(const kubelet_connection& to, untyped_promise promise);
  void from_client(streams::channel from, const std::string& bytes);
  void client_closed(streams::channel which);
  void grant(std::uint32_t bytes);
  [[nodiscard]] api::json::object describe() const;

  self_pointer self;
  streams::request wanted;
  caf::actor peer; ///< The client's end

private:
  void connected(const kubelet_connection& to, const net::http::client_result<net::http::upgrade_result>& result);
  void start_spdy();
  void start_plain(const net::http::headers& response);
  void received_plain(std::string_view bytes);
  void received(streams::channel to, std::string_view bytes);
  void stream_ended(net::spdy::stream_id id);
  void disconnected();
  void flush();

  untyped_promise opened_;
  std::shared_ptr<net::http::client> http_;
  net::http::byte_stream_ptr link_;
  std::shared_ptr<net::spdy::session> spdy_;
  net::http::h1::body_reader body_;
  std::map<net::spdy::stream_id, streams::channel> incoming_; ///< The streams that the kubelet has not ended
  std::map<streams::channel, net::spdy::stream_id> outgoing_;
  std::deque<std::pair<streams::channel, std::string>> output_; ///< Waits for credit
  std::string status_;
  std::int64_t credit_ = streams::initial_credit;
  std::uint32_t owed_ = 0; ///< Bytes of input that the socket has not taken yet
  bool ended_ = false, failed_ = false;
};

kubelet_stream_actor::behavior_type kubelet_stream(kubelet_stream_state::self_pointer self,
                                                   const kubelet_connection& to, streams::request wanted,
                                                   const caf::actor& peer);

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

namespace {

/// The target becomes part of a request line, and may come from a host that is less trusted than this one.
bool is_page_target(std::string_view target) {
  return target.starts_with('/') && std::ranges::none_of(target, [](unsigned char c) { return c <= ' '; });
}

} // namespace

untyped_promise stock_kubelet_state::get(const kubelet_connection& to, std::string target, on_page then) {
  const auto id = ++last_id;
  const auto promise = promises[id] = self->make_untyped_promise();
  if (!http) http = to.client();
  auto finish = [this, id, to, then = std::move(then)](const auto& response) {
    const auto waiting = promises.extract(id);
    response ? then(waiting.mapped(), *response) : waiting.mapped().deliver(to.failure(response.error()));
  };
  http->send({.target = std::move(target)},
             [me = weak_handle<io_task_actor>(self), finish = std::move(finish)](auto response) {
               run_in(me, [finish, response = std::move(response)] { finish(response); });
             });
  return promise;
}

stock_kubelet_actor::behavior_type stock_kubelet(stock_kubelet_state::self_pointer self, const kubelet_connection& to) {
  tell_state(self, [self, at = to.endpoint] {
    return api::json::object{{"node", at.node},
                             {"address", at.address},
                             {"port", at.port},
                             {"verifiesCertificate", at.verify},
                             {"requests", self->state.promises.size()}};
  });
  return {
      [=](open_atom, const shared<streams::request>& wanted, const caf::actor& peer) -> caf::result<caf::actor> {
        const auto promise = self->make_promise<caf::actor>();
        const auto stream = self->spawn(kubelet_stream, to, *wanted, peer);
        self->request(stream, std::chrono::seconds(30), open_atom::value)
            .then([=] { promise.deliver(any_actor(stream).handle()); },
                  [=](caf::error& error) { promise.deliver(error); });
        return promise;
      },
      [=](read_atom, const std::string& target) -> caf::result<std::uint32_t, std::string, std::string> {
        if (!is_page_target(target)) return make_error(errc::invalid_argument, "the path is invalid");
        return self->state.get(to, target, [](const untyped_promise& promise, const auto& page) {
          promise.deliver(static_cast<std::uint32_t>(page.status), std::string(page.fields.find("content-type")),
                          page.body);
        });
      },
      [=](stats_atom) -> caf::result<std::string> {
        return self->state.get(
            to, "/stats/summary?only_cpu_and_memory=true",
            [to](const untyped_promise& promise, const net::http::client_response& page) {
              if (page.status != 200) return promise.deliver(to.failure(page));
              boost::system::error_code invalid;
              const auto summary = api::json::parse(page.body, invalid);
              if (invalid)
                return promise.deliver(make_error(errc::runtime_failed, "the kubelet's summary is not valid JSON"));
              promise.deliver(api::json::serialize(policies::metrics::usage_in_summary(to.endpoint.node, summary)));
            });
      },
      [=](make_atom, const std::string&, std::int64_t) -> caf::result<void> {
        return make_error(errc::invalid_argument,
                          fmt::format("node {} runs a stock kubelet, which cannot mount volumes of local.troupe.dev; "
                                      "use another StorageClass, or run the pod on a Troupe node",
                                      to.endpoint.node));
      },
      [](remove_atom, const std::string&) {},
      [](status_atom, const std::string&, const std::string&) {},
      [](const io_task& work) { work.run(); },
  };
}

} // namespace troupe::actors::outbound
