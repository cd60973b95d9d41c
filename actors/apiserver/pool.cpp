#include "actors/apiserver/pool.hpp"
#include "actors/apiserver/auth/authenticate.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/apiserver/request_record.hpp"
#include "actors/framework/base/burst.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/client.hpp"
#include "net/http/target.hpp"
#include "policies/apiserver/routing/request_path.hpp"
#include "policies/framework/tracing/traceparent.hpp"
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::apiserver {

namespace {
thread_local std::unique_ptr<burst> together; ///< of an I/O thread; what is left in it goes on its way with the thread

/// Services and IPAddresses compete for the same addresses, so one worker handles both.
bool allocates_addresses(std::string_view group, std::string_view resource) {
  return writes_in_one_order(group, resource) || (resource == "ipaddresses" && group == "networking.k8s.io");
}

/// `kubectl proxy` and other reverse proxies add one of these headers. The proxy of Troupe 0.3.0 adds none and removes
/// Origin, but forwards a browser's User-Agent.
bool may_have_passed_a_path_filter(const net::http::headers& fields) {
  for (const std::string_view name : {"x-forwarded-for", "forwarded", "via", "x-real-ip", "origin"})
    if (fields.contains(name)) return true;
  return fields.find("user-agent").starts_with("Mozilla/");
}
} // namespace

bool writes_in_one_order(std::string_view group, std::string_view resource) noexcept {
  return resource == "services" && group.empty();
}

std::size_t worker_of(const api::group_resource& type, std::string_view ns, std::string_view name, std::size_t count) {
  if (allocates_addresses(type.group, type.resource)) return 0;
  auto h = std::hash<std::string_view>{};
  return (h(type.resource) * 31 + h(ns) * 17 + h(name)) % count;
}

bool entrance::knows(const net::http::request& head) const {
  auto context = context_.load();
  if (!context) return head.peer && head.peer->certificate.verified;
  auto found = authenticate(head, *context);
  return found && found->who.name != "system:anonymous";
}

void entrance::set(std::vector<worker_actor> workers, context_ptr context) {
  context_.store(std::move(context));
  workers_.store(std::make_shared<const std::vector<worker_actor>>(std::move(workers)));
}

void entrance::accept(http_exchange_ptr x) const {
  auto workers = workers_.load();
  if (!workers || workers->empty())
    return respond_status(x->responder, api::service_unavailable("the API server is starting"));
  auto& raw = x->request.path;
  auto tag = tracing::take_trace_prefix(raw);
  // The prefix hides the real path from a proxy's filter, so the client must send that path through the proxy.
  if (tag && may_have_passed_a_path_filter(x->request.fields)) {
    x->responder.respond(307, {{"Location", tracing::location_without_prefix(raw, x->request.query, tag)}},
                         std::string("a request that passes a proxy must not start with /troupe/trace/\n"));
    return;
  }
  if (!tag) tag = tracing::take_trace_parameter(x->request.query);
  auto plain = raw.find('%') == raw.npos ? std::nullopt : net::http::percent_decode(raw);
  auto path = policies::routing::parse_path(plain ? *plain : raw);
  std::size_t index = 0;
  // A create has its name in the body, and a read needs no order: both take whoever is next.
  bool keyed =
      path && path->is_resource &&
      (allocates_addresses(path->group, path->resource) || (!path->name.empty() && x->request.method != "GET"));
  if (keyed)
    index = worker_of({path->group, path->resource}, path->ns, path->name, workers->size());
  else
    index = next_.fetch_add(1, std::memory_order_relaxed) % workers->size();
  auto& worker = (*workers)[index];
  if (!worker) return respond_status(x->responder, api::service_unavailable("the API server is starting"));
  auto& system = worker.home_system();
  x->record = std::make_shared<request_record>(system, system.clock().now());
  x->record->tag = tag;
  x->responder.listen(x->record);
  if (!together || &together->system() != &system) together = std::make_unique<burst>(system);
  together->send(worker, http_atom::value, std::move(x));
}

void entrance::end_burst() {
  if (together) together->end();
}

void pool_state::publish() {
  auto copy = workers;
  entry->set(std::move(copy), context);
}

void pool_state::spawn_worker(std::size_t index) {
  workers[index] = self->spawn<caf::monitored>(worker, context, directory);
  publish();
}

namespace {

api::json::object describe(const pool_state& s) {
  return {{"workers", listed(s.workers, [](auto& w) { return w ? w.id() : 0; })}};
}

} // namespace

apiserver_actor::behavior_type pool(pool_state::self_pointer self, context_ptr context,
                                    directory::directory_actor directory, std::size_t count,
                                    std::shared_ptr<entrance> entry) {
  auto& s = self->state;
  s.context = std::move(context);
  s.directory = directory;
  s.entry = std::move(entry);
  s.workers.resize(std::max<std::size_t>(count, 1));
  for (std::size_t i = 0; i < s.workers.size(); ++i) s.spawn_worker(i);
  self->set_down_handler([=](caf::down_msg& down) {
    auto& workers = self->state.workers;
    for (std::size_t i = 0; i < workers.size(); ++i)
      if (workers[i] && workers[i].address() == down.source) {
        spdlog::error("apiserver: worker_ended index={} error=\"{}\"", i, text_of(down.reason));
        self->state.spawn_worker(i);
      }
  });
  self->set_exit_handler([=](caf::exit_msg& m) {
    self->state.entry->set({});
    for (auto& w : self->state.workers)
      self->send_exit(w, m.reason);
    self->quit(m.reason);
  });
  directory::offer(directory, roles::api_server, self);
  tell_state(self, [self] { return describe(self->state); });
  return {
    [=](call_atom a, const shared<call>& c) {
      auto& state = self->state;
      auto index = worker_of(c->type(), c->ns, c->name, state.workers.size());
      if (c->name.empty() && !allocates_addresses(c->group, c->resource)) index = state.next++ % state.workers.size();
      return self->delegate(state.workers[index], a, c);
    },
  };
}

} // namespace troupe::actors::apiserver
