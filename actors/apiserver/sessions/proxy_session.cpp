#include "actors/apiserver/sessions/proxy_session.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/sessions/proxy_fields.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "net/http/h1_head.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/pipeline/route.hpp"
#include "policies/framework/kubelet_port.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/text/ip.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

namespace http = net::http;

/// More bytes than these waiting for the client hold the server behind the proxy back.
constexpr std::size_t unread_high = std::size_t{256} * 1024;
/// Larger pages go as they are.
constexpr std::size_t page_max = 8 << 20;

/// Certificates of pods are their own affair.
const net::tls::context& trusting() {
  static const auto settings = *net::tls::context::client({.verify = false});
  return settings;
}

bool reads_only(std::string_view method) { return method == "GET" || method == "HEAD"; }

} // namespace

task<> proxy_session_state::reach(const policies::routing::proxy_address& to, bool on_node) {
  auto& x = *config.session.exchange;
  upgrade = x.request.fields.has_token("connection", "upgrade") && x.responder.can_upgrade();
  if (target.empty() && !upgrade && reads_only(x.request.method)) {
    // Relative links of the first page need the slash.
    auto fields = answer_headers("text/plain; charset=utf-8");
    fields.set("Location", prefix + "/" + (x.request.query.empty() ? "" : "?" + x.request.query));
    x.responder.respond(301, std::move(fields), std::string{});
    co_return self->quit();
  }
  links.emplace(prefix, text::join_host_port(to.ip, to.port), std::string(x.request.fields.find("host")));
  x.responder.on_close(ending_of(self->core()));
  streams::request wanted;
  wanted.what = streams::kind::port_forward;
  wanted.container = to.ip;
  wanted.port = to.port;
  api::result<caf::actor> opened;
  if (on_node) {
    opened = co_await open_on_node(self->core(), config.session, to.pod, wanted);
  } else {
    wanted.ns = config.session.request.what.ns;
    wanted.pod = to.pod;
    opened = co_await open_kubelet(self->core(), config.session, wanted);
  }
  if (!opened) co_return fail_to_reach(opened.error().message);
  peer = *opened;
  self->monitor(peer);
  ask();
}

void proxy_session_state::ask() {
  auto& x = config.session.exchange->request;
  auto& text = config.session.request.what.body;
  if (secure) tls = std::make_unique<net::tls::carried>(trusting());
  http::h1::outgoing_body framing;
  if (!text.empty() || x.method == "POST" || x.method == "PUT" || x.method == "PATCH") framing.length = text.size();
  auto where = (target.empty() ? "/" : target) + (x.query.empty() ? "" : "?" + x.query);
  send(http::h1::encode_request(x.method, where, "localhost", request_fields_behind(x, prefix + target, upgrade),
                                framing));
  send(std::exchange(text, {}));
}

void proxy_session_state::send(std::string_view plain) {
  if (!tls)
    input.push(std::string(plain));
  else if (!tls->send(plain))
    return fail_to_reach(tls->error());
  push();
}

void proxy_session_state::push() {
  if (tls) input.push(tls->output());
  while (auto bytes = input.next())
    self->send_untyped(peer, data_atom::value, streams::channel::in, std::move(*bytes));
  if (input.empty() && std::exchange(client_ended, false))
    self->send_untyped(peer, close_atom::value, streams::channel::in);
  if (!client || paused == input.full()) return;
  paused = input.full();
  if (paused)
    client->pause();
  else
    client->resume();
}

void proxy_session_state::from_node(streams::channel from, const std::string& bytes) {
  if (from == streams::channel::status) {
    append_node_status(failure, bytes);
    return;
  }
  owed += static_cast<std::uint32_t>(bytes.size());
  if (!tls) {
    read_answer(bytes);
  } else {
    std::string plain;
    if (!tls->received(bytes, plain) && plain.empty()) return fail_to_reach(tls->error());
    push(); // The handshake goes both ways.
    read_answer(plain);
  }
  if (!over && (client ? client->pending() : stream.pending()) < unread_high) drained();
}

void proxy_session_state::read_answer(std::string_view plain) {
  while (!plain.empty() && !over) {
    if (client) return (void)client->write(std::string(plain));
    if (!head) read_head(plain);
    // An answer may end with its head.
    if (head && !client && !over) read_body(plain);
  }
}

void proxy_session_state::read_head(std::string_view& plain) {
  auto text = heads.feed(plain);
  if (!text) return fail_to_reach(text.error().message);
  if (text->empty()) return;
  auto parsed = http::h1::parse_response(*text, config.session.exchange->request.method == "HEAD");
  if (!parsed) return fail_to_reach(parsed.error().message);
  if (parsed->status < 200 && parsed->status != 101) return;
  head = std::move(*parsed);
  if (head->status == 101 && upgrade) return join_client(std::exchange(plain, {}));
  if (head->status == 101 || (upgrade && head->status < 400)) {
    api::status s;
    s.message = fmt::format("invalid upgrade response: status code {}", head->status);
    return fail(s);
  }
  body = http::h1::body_reader(head->framing, head->content_length);
  auto type = head->fields.find("content-type");
  const bool html = type.substr(0, type.find(';')) == "text/html" && !head->fields.contains("location") &&
                    !head->fields.contains("content-encoding") && head->framing != http::h1::framing::none;
  if (html)
    page.emplace();
  else
    begin_answer();
}

void proxy_session_state::begin_answer() {
  if (!head || !links) return self->quit();
  auto& x = *config.session.exchange;
  stream = x.responder.stream(head->status, answer_fields_before(head->fields, *links, false));
  const weak_handle<duplex_session_actor> me(self);
  stream.on_close(ending_of(self->core()));
  stream.on_drained([me] { me.notify(drained_atom::value); });
  if (page) stream.write(std::move(*page));
  page.reset();
}

void proxy_session_state::read_body(std::string_view& plain) {
  for (;;) {
    auto piece = body.feed(plain);
    if (!piece) return fail_to_reach(piece.error().message);
    using state = http::h1::body_reader::state;
    if (piece->state == state::more) return;
    if (piece->state == state::done) return finish();
    if (page) {
      page->append(piece->data);
      if (page->size() > page_max) begin_answer();
    } else if (!stream.write(std::string(piece->data))) {
      over = true;
      return self->quit();
    }
  }
}

void proxy_session_state::join_client(std::string_view early) {
  if (!head || !links) return self->quit();
  const weak_handle<duplex_session_actor> me(self);
  client = config.session.exchange->responder.upgrade(answer_fields_before(head->fields, *links, true));
  if (!client) return self->quit();
  if (!early.empty()) client->write(std::string(early));
  client->on_drained([me] { me.notify(drained_atom::value); });
  client->start([me](std::string_view bytes) { me.notify(input_atom::value, std::string(bytes)); },
                [me] { me.notify(hangup_atom::value); });
}

void proxy_session_state::drained() {
  if (owed > 0 && peer) self->send_untyped(peer, credit_atom::value, std::exchange(owed, 0));
}

void proxy_session_state::finish() {
  over = true;
  if (page && head && links)
    config.session.exchange->responder.respond(head->status, answer_fields_before(head->fields, *links, false),
                                               links->page(*page));
  else if (client)
    client->close();
  else
    stream.finish();
  self->quit();
}

void proxy_session_state::node_ended() {
  if (over) return;
  if (client || (head && body.complete_at_end())) return finish();
  fail_to_reach(failure.empty() ? "EOF" : failure);
}

void proxy_session_state::fail(const api::status& s) {
  over = true;
  if (stream)
    stream.abort();
  else // Without Retry-After, at which kubectl would ask ten times: it is not this server that is busy.
    config.session.exchange->responder.respond(s.code, answer_headers("application/json"),
                                               api::json::serialize(s.document()) + '\n');
  self->quit();
}

void proxy_session_state::fail_to_reach(std::string_view why) {
  if (upgrade) {
    api::status s;
    s.message = fmt::format("error dialing backend: {}", why);
    return fail(s);
  }
  fail(api::service_unavailable(fmt::format("error trying to reach service: {}", why)));
}

namespace {

api::json::object describe(const proxy_session_state& s) {
  auto out = describe(s.config.session);
  out["path"] = s.target;
  out["kubeletEnd"] = s.peer ? s.peer.id() : 0;
  out["status"] = s.head ? s.head->status : 0;
  out["upgraded"] = bool(s.client);
  out["owedBytes"] = s.owed;
  return out;
}

} // namespace

duplex_session_actor::behavior_type proxy_session(proxy_session_state::self_pointer self, proxy_config config) {
  self->state.config = std::move(config);
  self->set_down_handler([=](caf::down_msg&) {
    if (self->state.client) self->state.client->abort();
    self->state.fail_to_reach(node_lost_message);
  });
  self->state.open();
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](data_atom, streams::channel from, const std::string& bytes) { self->state.from_node(from, bytes); },
      [=](close_atom, streams::channel which) {
        if (which == streams::channel::out || which == streams::channel::status) self->state.node_ended();
      },
      [=](credit_atom, std::uint32_t bytes) {
        self->state.input.grant(bytes);
        self->state.push();
      },
      [=](input_atom, const std::string& bytes) { self->state.send(bytes); },
      [=](drained_atom) { self->state.drained(); },
      [=](hangup_atom) { self->quit(); },
  };
}

// From the path of a request to the address that it leads to.

namespace routing = policies::routing;

namespace {

/// The path up to the proxy, as it came: what is behind it has its own rules.
std::size_t own_size(std::string_view path, bool namespaced) {
  std::size_t at = 0;
  for (int segments = namespaced ? 7 : 5; segments > 0 && at != path.npos; --segments)
    at = path.find('/', at + 1);
  return std::min(at, path.size());
}

} // namespace

void proxy_session_state::open() {
  auto& c = config.session.request.what;
  std::string_view path = config.session.exchange->request.path;
  auto own = own_size(path, c.resource != "nodes");
  prefix = path.substr(0, own);
  target = path.substr(own);
  auto kind = c.resource.substr(0, c.resource.size() - 1);
  auto asked = routing::split_proxy_name(c.name);
  if (!asked) return fail(api::bad_request(fmt::format("invalid {} request \"{}\"", kind, c.name)));
  secure = asked->secure();
  start_task(resolve(*asked));
}

task<> proxy_session_state::resolve(routing::proxy_name asked) {
  const auto& resource = config.session.request.what.resource;
  try {
    if (resource == "pods")
      co_await find_pod(asked);
    else if (resource == "services")
      co_await find_service(asked);
    else
      co_await find_node(asked);
  } catch (const status_error& error) {
    fail(error.status);
  } catch (const request_error& error) {
    fail(api::internal_error(text_of(error.cause())));
  }
}

task<object_handle> proxy_session_state::read(const char* type, const std::string& object_name) {
  const auto& cache = config.caches[type];
  if (!cache) throw status_error{api::service_unavailable(fmt::format("the cache of {} is not ready", type))};
  const auto& s = config.session;
  const auto ns = s.request.what.resource == "nodes" ? std::string() : s.request.what.ns;
  auto found = co_await watch_cache::client(self->core(), cache, s.context->read_timeout).get(ns, object_name, -1);
  if (!found) throw status_error{api::not_found({"", type}, object_name)};
  co_return found;
}

task<> proxy_session_state::find_pod(const routing::proxy_name& asked) {
  const auto pod = co_await read("pods", asked.name);
  const auto to = routing::proxy_address_of_pod(*pod, asked);
  if (!to) co_return fail(to.error());
  co_await reach(*to);
}

task<> proxy_session_state::find_service(const routing::proxy_name& asked) {
  const auto& s = config.session;
  std::string port_name = asked.port;
  // Endpoints have the names of a Service's ports, but not their numbers.
  if (!asked.port.empty() && asked.port.find_first_not_of("0123456789") == std::string::npos) {
    const auto service = co_await read("services", asked.name);
    const auto port = routing::port_name_of(*service, asked);
    if (!port) co_return fail(port.error());
    port_name = *port;
  }
  const auto endpoints = co_await read("endpoints", asked.name);
  const auto addresses = routing::proxy_addresses_of(*endpoints, port_name, s.context->env->random()());
  const watch_cache::client pods(self->core(), config.caches["pods"], s.context->read_timeout);
  for (const auto& to : addresses) {
    const auto pod = co_await pods.get(s.request.what.ns, to.pod, 0);
    if (!pod || !routing::has_address(*pod, to.ip)) continue;
    co_await reach(to);
    co_return;
  }
  fail(api::service_unavailable(fmt::format("no endpoints available for service \"{}\"", s.request.what.name)));
}

task<> proxy_session_state::find_node(const routing::proxy_name& asked) {
  const auto node = co_await read("nodes", asked.name);
  const auto own = corev1::node(*node).status().daemon_endpoints().kubelet_endpoint().port();
  if (asked.port.empty() || asked.port == std::to_string(policies::default_kubelet_port) ||
      asked.port == std::to_string(own)) {
    co_await answer_for_kubelet(node);
    co_return;
  }
  auto to = routing::proxy_address_of_node(*node, asked);
  if (!to) co_return fail(to.error());
  to->pod = asked.name;
  co_await reach(*to, true);
}

/// What the kubelet itself answers takes the way of its messages: nobody needs a route to its port.
task<> proxy_session_state::answer_for_kubelet(const object_handle& node) {
  auto& s = config.session;
  if (s.exchange->request.method != "GET") co_return fail(policies::pipeline::method_refused());
  auto& query = s.exchange->request.query;
  auto page_target = (target.empty() ? "/" : target) + (query.empty() ? "" : "?" + query);
  constexpr auto find_timeout = caf::timespan{std::chrono::seconds(6)};
  kubelet::kubelet_actor provider;
  try {
    provider =
        co_await directory::client(self->core(), s.directory, find_timeout).find(roles::kubelet_of(node->name()));
    const kubelet::kubelet_client pages(self->core(), provider, s.context->read_timeout);
    const auto response = co_await pages.read_page(page_target);
    const auto& [code, type, text] = response;
    constexpr std::size_t type_bytes_max = 256;
    const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
    if (code < 200 || code > 599 || type.size() > type_bytes_max || !std::ranges::all_of(type, is_printable))
      co_return fail_to_reach("the kubelet's response has an invalid status or content type");
    // Clients print the body of an error. Other pages, such as the node's log files, must arrive unchanged.
    const auto body = code < 400 ? text : policies::printable_excerpt(text, policies::outside_text::bytes_max);
    s.exchange->responder.respond(static_cast<int>(code), answer_headers(type), body);
    self->quit();
  } catch (const request_error& error) {
    fail_to_reach(provider ? text_of(error.cause()) : "the kubelet of this node is not connected");
  }
}

} // namespace troupe::actors::apiserver
