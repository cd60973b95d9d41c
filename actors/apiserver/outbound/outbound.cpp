#include "actors/apiserver/outbound/outbound.hpp"
#include "actors/apiserver/outbound/tunnel.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/streams/interface.hpp"
#include "net/http/byte_stream.hpp"
#include "net/http/loop.hpp"
#include "net/http/target.hpp"
#include "policies/framework/tracing/traceparent.hpp"
#include <fmt/format.h>
#include <optional>

namespace troupe::actors::outbound {

namespace {

namespace http = net::http;
namespace routing = policies::routing;

const api::group_resource services_type{"", "services"}, slices_type{"discovery.k8s.io", "endpointslices"};
constexpr std::size_t answer_bytes_max = 256 << 20;
/// Each watch through an API service takes a connection of its own.
constexpr std::size_t connections_max = 4096;
constexpr std::size_t contexts_max = 256;
constexpr auto unused_for = std::chrono::minutes(1);

http::headers end_to_end(http::headers fields) {
  for (auto name : {"connection", "keep-alive", "transfer-encoding", "content-length", "date"})
    fields.remove(name);
  return fields;
}

/// A server that does not switch protocols has its answer passed on as any other.
void take_upgrade(http::client_result<http::upgrade_result> got, const http::stream_callbacks& back,
                  const hand_over& upgraded) {
  if (!got) return back.on_end(std::move(got.error()));
  if (!got->stream) {
    back.on_head(got->response.status, got->response.fields);
    back.on_data(got->response.body);
  } else if (const auto client = upgraded(got->response.fields)) {
    http::splice(client, got->stream);
  }
  back.on_end(std::nullopt);
}

/// The rest of a URL may contain a credential.
std::string trace_label_of(const call& request) {
  if (!request.label.empty()) return request.label;
  const auto url = http::parse_url(request.to.url);
  return url ? url->host : request.to.server_name();
}

std::string trust_of(const routing::destination& to) {
  return fmt::format("{} {} {} {}", to.unverified, to.as_front_proxy, to.authorities, to.certificate);
}

} // namespace

outbound_state::~outbound_state() {
  clients.clear();
  if (io) io->stop();
}

std::uint64_t outbound_state::add(job next) {
  auto& request = next.what.request;
  next.text = fmt::format(R"({} "{}{}")",
                          request.method == "POST"  ? "Post"
                          : request.method == "GET" ? "Get"
                                                    : request.method,
                          next.what.to.text(), request.target);
  next.cause = tracing::current();
  if (next.cause)
    request.fields.set("traceparent", tracing::format_traceparent({next.cause.trace, next.cause.span, true}));
  jobs.emplace(++last_id, std::move(next));
  return last_id;
}

void outbound_state::collect(call what, response_promise<answer> promise) {
  const caf::timespan timeout = what.request.timeout;
  const auto id = add({std::move(what)});
  promises.emplace(id, std::move(promise));
  const tracing::scope untraced(tracing::context{}, ""); // `end` continues the trace.
  auto got = std::make_shared<answer>();
  auto& j = jobs.at(id);
  j.refuse = [this, id](auto& why) { end(id, {0, why.message, why.reason}); };
  j.back.on_head = [got](int status, const http::headers&) { got->status = status; };
  j.back.on_data = [got](std::string_view bytes) {
    if (got->body.size() <= answer_bytes_max) got->body += bytes;
  };
  j.back.on_end = [got, id, me = weak_handle<outbound_shell>(self)](std::optional<http::client_error> error) {
    if (got->body.size() > answer_bytes_max) *got = {0, "the response is too large"};
    if (error) *got = {0, error->code == http::client_errc::timed_out ? "context deadline exceeded" : error->message};
    me.notify(finished_atom::value, id, std::move(*got));
  };
  self->after("call_timeout", timeout, [this, id] { end(id, {0, "context deadline exceeded"}); });
  start(id);
}

void outbound_state::pass_on(call what, const http::responder& to) {
  const auto id = add({std::move(what)});
  const tracing::scope untraced(tracing::context{}, ""); // The response may be an endless stream.
  auto writer = std::make_shared<http::stream_writer>();
  auto unavailable = [to](std::string_view why) {
    to.respond(503, {{"Content-Type", "application/json"}},
               api::json::serialize(
                   api::service_unavailable(fmt::format("error trying to reach service: {}", why)).document()) +
                   '\n');
  };
  auto gone = [id, me = weak_handle<outbound_shell>(self)] { me.notify(finished_atom::value, id, answer()); };
  auto& j = jobs.at(id);
  j.refuse = [=](auto& why) {
    unavailable(why.message);
    gone();
  };
  // A client would send its credentials to the target of a redirect.
  auto redirected = std::make_shared<bool>(false);
  j.back.on_head = [=](int status, const http::headers& fields) {
    *redirected = status / 100 == 3 && fields.contains("location");
    if (*redirected) {
      to.respond(502, {{"Content-Type", "text/plain; charset=utf-8"}},
                 "the backend attempted to redirect this request, which is not permitted\n");
      return;
    }
    *writer = to.stream(status, end_to_end(fields));
    writer->on_close(gone);
  };
  j.back.on_data = [writer](std::string_view bytes) {
    if (*writer) writer->write(std::string(bytes));
  };
  j.back.on_end = [=](std::optional<http::client_error> error) {
    if (*writer)
      error ? writer->abort() : writer->finish();
    else if (!*redirected)
      unavailable(error ? error->message : "no response");
    gone();
  };
  if (j.what.request.fields.contains("upgrade"))
    j.upgraded = [to](http::headers fields) {
      fields.remove("date");
      return to.upgrade(std::move(fields));
    };
  to.on_close(gone);
  start(id);
}

void outbound_state::start(std::uint64_t id) {
  auto& j = jobs.at(id);
  auto& to = j.what.to;
  auto& target = j.what.request.target;
  if (to.as_front_proxy) {
    auto own = config.front_proxy.get();
    to.certificate = std::move(own.certificate);
    to.key = std::move(own.key);
  }
  if (!to.url.empty()) return send_to_url(j);
  if (!std::exchange(following, true))
    for (auto& type : {services_type, slices_type})
      dependencies(self, directory).follow(type.text());
  if (tables.size() < 2) return void(waiting.insert(id));
  auto ends = routing::ends_of(to, tables[services_type], tables[slices_type]);
  if (!ends) return j.refuse(ends.error());
  target.insert(0, to.path.empty() && !target.starts_with('/') ? "/" : to.path);
  send(j, (*ends)[id % ends->size()], to.server_name());
}

error_or<net::tls::context> outbound_state::tls_for(const routing::destination& to) {
  auto key = trust_of(to);
  sweep_timer.start(unused_for);
  if (auto found = contexts.find(key); found != contexts.end()) {
    found->second.used = self->clock().now();
    return found->second.context;
  }
  net::tls::client_options options{.ca_pem = to.authorities, .verify = !to.unverified};
  options.certificate_pem = to.certificate;
  options.key_pem = to.key;
  auto made = net::tls::context::client(options);
  if (contexts.size() >= contexts_max) contexts.clear();
  if (made) contexts.emplace(std::move(key), cached_context{*made, self->clock().now()});
  return made;
}

void outbound_state::sweep() {
  const auto oldest = self->clock().now() - unused_for;
  std::erase_if(clients, [&](auto& each) { return each.second.client.use_count() == 1 && each.second.used <= oldest; });
  std::erase_if(contexts, [&](auto& each) { return each.second.used <= oldest; });
  if (!clients.empty() || !contexts.empty()) sweep_timer.start(unused_for);
}

/// Only API services stream or upgrade, and they are always Services.
void outbound_state::send_to_url(job& j) {
  if (!env->threads()) return j.refuse({{}, "a simulated cluster cannot connect to external servers"});
  auto url = http::parse_url(j.what.to.url);
  if (!url) return j.refuse({{}, "the URL is invalid"});
  auto tls = tls_for(j.what.to);
  if (!tls) return j.refuse({{}, tls.error().message()});
  auto& request = j.what.request;
  url->target += request.target;
  if (!url_client) url_client.emplace();
  url_client->send({request.method, std::move(*url), std::move(request.fields), std::move(request.body)},
                   {std::move(*tls), request.timeout, answer_bytes_max},
                   [back = std::move(j.back)](net::curl::result<net::curl::response> got) {
                     if (!got) return back.on_end(http::client_error{http::client_errc::closed, got.error().message});
                     back.on_head(got->head.status, got->head.fields);
                     back.on_data(got->body);
                     back.on_end(std::nullopt);
                   });
}

void outbound_state::send(job& j, const routing::service_end& end, const std::string& server_name) {
  if (!env->threads()) return j.refuse({{}, "a simulated cluster cannot connect to external servers"});
  auto tls = tls_for(j.what.to);
  if (!tls) return j.refuse({{}, tls.error().message()});
  if (!config.reaches_pods && !end.pod.empty()) {
    auto carrier = self->spawn(tunnel, directory,
                               tunnel_config{j.what.to.ns, end, *tls, server_name, std::move(j.what.request),
                                             std::move(j.back), std::move(j.upgraded)});
    j.cancel = [carrier] { caf::anon_send_exit(carrier, caf::exit_reason::user_shutdown); };
    return;
  }
  if (!io) io = http::loop::start("outbound");
  auto& pool = clients[fmt::format("{} {} {} {}", end.host, end.port, server_name, trust_of(j.what.to))];
  if (!pool.client) pool.client = http::client::make(io, {end.host, end.port, *tls, server_name, connections_max});
  pool.used = self->clock().now();
  if (j.upgraded)
    return pool.client->upgrade(std::move(j.what.request), [back = std::move(j.back), upgraded = j.upgraded](auto got) {
      take_upgrade(std::move(got), back, upgraded);
    });
  j.cancel = [held = pool.client, stop = pool.client->stream(std::move(j.what.request), std::move(j.back))] { stop(); };
}

void outbound_state::changed(const informer::update& u) {
  informer::apply(tables[u.type], u);
  if (tables.size() < 2) return;
  for (auto id : std::exchange(waiting, {}))
    start(id);
}

void outbound_state::end(std::uint64_t id, const answer& with) {
  auto over = jobs.extract(id);
  if (!over) return;
  waiting.erase(id);
  if (over.mapped().cancel) over.mapped().cancel();
  auto promise = promises.extract(id);
  if (!promise) return;
  const tracing::scope traced(over.mapped().cause, "HTTP call", tracing::category::outside);
  if (tracing::is_active()) tracing::set_detail(trace_label_of(over.mapped().what));
  if (with.status / 100 != 2) tracing::set_failed();
  const bool tried = with.status == 0 && with.reason.empty();
  promise.mapped().deliver(tried ? answer{0, fmt::format("{}: {}", over.mapped().text, with.body)} : with);
}

outbound_shell::behavior_type outbound(outbound_state::self_pointer self, environment_ptr env,
                                       const directory::directory_actor& directory, outbound_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = directory;
  s.config = std::move(config);
  directory::offer(directory, roles::outbound_calls, self);
  tell_state(self, [self] {
    return api::json::object{
        {"requests", listed(self->state.jobs, [](auto& each) { return api::json::value(each.second.text); })},
        {"servers", self->state.clients.size()}};
  });
  return {
      [=](call_atom, call& what) -> caf::result<answer> {
        auto promise = self->make_promise<answer>();
        self->state.collect(std::move(what), promise);
        return promise;
      },
      [=](http_atom, call& what, const http::responder& to) { self->state.pass_on(std::move(what), to); },
      [=](finished_atom, std::uint64_t id, const answer& with) { self->state.end(id, with); },
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
  };
}

} // namespace troupe::actors::outbound
