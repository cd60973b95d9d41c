#include "actors/apiserver/outbound/tunnel.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/node/kubelet.hpp"

namespace troupe::actors::outbound {

namespace {

namespace h1 = net::http::h1;

/// More bytes than these waiting for an upgraded client hold the server back.
constexpr std::size_t client_backlog_max = 256 << 10;

} // namespace

task<> tunnel_state::open(directory::directory_actor directory) {
  auto& target = config.value(); // Only `finish` resets it, which also stops the actor and this task.
  auto& request = target.request;
  streams::request wanted;
  wanted.what = streams::kind::port_forward;
  wanted.ns = target.ns;
  wanted.pod = target.end.pod;
  wanted.uid = target.end.pod_uid;
  wanted.container = target.end.host;
  wanted.port = target.end.port;
  const auto role = roles::kubelet_of(target.end.node);
  kubelet::kubelet_actor node;
  try {
    node = co_await directory::client(self->core(), directory, request.timeout).find(role);
    peer = co_await kubelet::kubelet_client(self->core(), node, request.timeout).open_session(share(std::move(wanted)));
  } catch (const request_error& error) {
    co_return finish(node ? text_of(error.cause()) : "the kubelet of node " + target.end.node + " is not connected");
  }
  if (!peer || peer.node() != node.node()) {
    peer = nullptr;
    co_return finish("the kubelet of node " + target.end.node + " returned an invalid session");
  }
  self->monitor(peer);
  const auto text = request.body ? std::string_view(*request.body) : std::string_view();
  request.fields.set("Connection", target.upgraded ? "Upgrade" : "close");
  tls = std::make_unique<net::tls::carried>(target.tls, target.server_name);
  auto bytes = h1::encode_request(request.method, request.target, target.server_name, request.fields, {text.size()});
  from_client(bytes.append(text));
}

void tunnel_state::push() {
  input.push(tls->output());
  while (auto bytes = input.next())
    self->send_untyped(peer, data_atom::value, streams::channel::in, std::move(*bytes));
  if (!client || paused == input.full()) return;
  paused = input.full();
  paused ? client->pause() : client->resume();
}

void tunnel_state::received(const std::string& bytes) {
  std::string plain;
  if (!tls->received(bytes, plain) && plain.empty()) return finish(tls->error());
  push(); // The handshake goes both ways.
  owed += static_cast<std::uint32_t>(bytes.size());
  read(plain);
  if (!client || client->pending() < client_backlog_max) give_credit();
}

void tunnel_state::give_credit() {
  if (owed > 0) self->send_untyped(peer, credit_atom::value, std::exchange(owed, 0));
}

void tunnel_state::join_client(const net::http::headers& fields) {
  client = config.value().upgraded(fields);
  if (!client) return finish("the client disconnected");
  const weak_handle<tunnel_actor> me(self);
  client->on_drained([me] { me.notify(apiserver::drained_atom::value); });
  client->start([me](std::string_view bytes) { me.notify(apiserver::input_atom::value, std::string(bytes)); },
                [me] { me.notify(apiserver::hangup_atom::value); });
}

void tunnel_state::from_client(const std::string& plain) {
  if (!tls->send(plain)) return finish(tls->error());
  push();
}

void tunnel_state::read(std::string_view plain) {
  while (config && !body && !plain.empty()) {
    if (client) return void(client->write(std::string(plain)));
    auto text = heads.feed(plain);
    if (text && text->empty()) return;
    auto head =
        text.and_then([this](auto whole) { return h1::parse_response(whole, config->request.method == "HEAD"); });
    if (!head) return finish(std::string(head.error().message));
    if (head->status == 101 && config->upgraded) join_client(head->fields);
    if (head->status < 200) continue;
    body.emplace(head->framing, head->content_length);
    config.value().back.on_head(head->status, head->fields);
  }
  while (config && body) {
    auto piece = body->feed(plain);
    if (!piece) return finish(std::string(piece.error().message));
    if (piece->state == h1::body_reader::state::more) return;
    if (piece->state == h1::body_reader::state::done) return finish(std::nullopt);
    config->back.on_data(piece->data);
  }
}

void tunnel_state::peer_ended() {
  finish(body && body->complete_at_end() ? std::nullopt : std::optional(complaint.empty() ? "EOF" : complaint));
}

void tunnel_state::finish(std::optional<std::string> failure) {
  if (!config) return;
  auto tell = std::move(config->back.on_end);
  config.reset();
  if (client) client->close();
  tell(failure ? std::optional(net::http::client_error{net::http::client_errc::closed, *failure}) : std::nullopt);
  self->quit();
}

tunnel_actor::behavior_type tunnel(tunnel_state::self_pointer self, const directory::directory_actor& directory,
                                   tunnel_config config) {
  const auto node = config.end.node;
  self->state.config.emplace(std::move(config));
  self->set_down_handler([=](caf::down_msg&) { self->state.finish("lost the connection to node " + node); });
  start_task(self->state.open(directory));
  tell_state(self, [=] { return api::json::object{{"node", node}, {"answered", self->state.body.has_value()}}; });
  return {
      [=](data_atom, streams::channel from, const std::string& bytes) {
        if (from == streams::channel::status)
          apiserver::append_node_status(self->state.complaint, bytes);
        else if (self->state.tls)
          self->state.received(bytes);
      },
      [=](close_atom, streams::channel which) {
        if (which == streams::channel::out || which == streams::channel::status) self->state.peer_ended();
      },
      [=](credit_atom, std::uint32_t bytes) {
        self->state.input.grant(bytes);
        self->state.push();
      },
      [=](apiserver::input_atom, const std::string& plain) { self->state.from_client(plain); },
      [=](apiserver::drained_atom) { self->state.give_credit(); },
      [=](apiserver::hangup_atom) { self->state.finish(std::nullopt); },
  };
}

} // namespace troupe::actors::outbound
