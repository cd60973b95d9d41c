#include "actors/apiserver/admission/webhook_calls.hpp"
#include "actors/apiserver/auditing.hpp"
#include "actors/apiserver/sessions/connect.hpp"
#include "actors/apiserver/sessions/watch_session.hpp"
#include "actors/apiserver/worker.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/actor_clock.hpp>
#include <charconv>

namespace troupe::actors::apiserver {

namespace {

/// How long the first request for a type waits for its cache.
constexpr auto first_cache_delay = caf::timespan{std::chrono::seconds(3)};

std::int64_t number(const call& c, const char* name) {
  auto found = c.query.find(name);
  std::int64_t out = 0;
  if (found != c.query.end()) std::from_chars(found->second.data(), found->second.data() + found->second.size(), out);
  return out;
}

bool set(const call& c, const char* name) { return policies::pipeline::flag(c.query, name); }

} // namespace

bool worker_state::ready() const {
  if (!store || !references.complete() || !access.complete() || !hooks.complete()) return false;
  if (!context->env->types()->complete()) return false;
  // Who has waited for a new cluster writes here at once. It is the last of the namespaces that a cluster begins with.
  if (!view.find(namespaces_type, {"", "default"})) return false;
  return std::ranges::all_of(cache_follower::always(), [this](auto& type) {
    auto cache = caches.find(type.text());
    return cache != caches.end() && cache->second;
  });
}

void worker_state::connect(http_call c, const policies::schema::descriptor_ptr& type, const http_exchange_ptr& x) {
  if (!hooks.complete()) return respond_status(x->responder, webhooks_unread());
  if (hooks.empty() || c.what.subresource == "log")
    return open_session(self, std::move(c), x, context, caches, directory);
  auto op = std::make_shared<operation>();
  op->what = share(c.what);
  op->type = type;
  op->sub = type->find_subresource(c.what.subresource);
  op->trail = x->trail;
  op->done = [this, x, c = std::move(c)](const reply& r) {
    if (r.ok()) return open_session(self, c, x, context, caches, directory);
    x->responder.respond(r.code, answer_headers("application/json"), r.object->encoded());
  };
  ++in_progress;
  auto options = policies::webhooks::connect_options(*op->sub, op->what->query);
  call_webhooks(*this, op, {policies::admission::operation::connect, options, {}},
                [=, this](auto&) { finish(op, {}); });
}

void worker_state::watch(http_call c, const http_exchange_ptr& x) {
  watch_config w;
  w.type = type_of(*context, c.what.group, c.what.version, c.what.resource);
  if (!w.type || !w.type->verbs.has(policies::schema::verb::watch))
    return respond_status(x->responder, api::unknown_resource());
  auto& cache = caches[w.type->storage.text()];
  if (!cache) return respond_status(x->responder, api::service_unavailable("the cache is not ready"));
  if (auto ok = policies::pipeline::check_list_query(c.what.query, true); !ok)
    return respond_status(x->responder, ok.error());
  auto filter = policies::pipeline::list_filter::parse(*w.type, c.what.query);
  if (!filter) return respond_status(x->responder, filter.error());
  auto after = policies::pipeline::parse_resource_version(c.what.query["resourceVersion"]);
  if (!after) return respond_status(x->responder, after.error());
  w.filter = std::move(*filter);
  w.after = *after;
  if (c.what.query.contains("sendInitialEvents")) w.send_initial = set(c.what, "sendInitialEvents");
  w.bookmarks = set(c.what, "allowWatchBookmarks");
  auto seconds = number(c.what, "timeoutSeconds");
  // Without a wish, watches end at different times, so that clients do not all come back at once.
  if (seconds <= 0) seconds = 1800 + static_cast<std::int64_t>(random() % 1800);
  w.timeout = caf::timespan{std::chrono::seconds(seconds)};
  w.cache = cache;
  w.outside = outside;
  w.context = context;
  w.exchange = x;
  w.request = std::move(c);
  self->spawn(watch_session, std::move(w));
}

namespace {

api::json::object describe(const worker_state& s) {
  std::size_t caches = 0;
  for (auto& [type, cache] : s.caches) caches += cache ? 1 : 0;
  return {{"ready", s.ready()},
          {"store", s.store ? s.store.id() : 0},
          {"watchCaches", caches},
          {"types", s.caches.size()},
          {"inProgress", s.in_progress},
          {"priorityLevels", s.gate.describe()},
          {"waitingToRetry", s.sleeping.size()},
          {"queues", listed(s.queues.all(), [](auto& each) {
             return api::json::object{{"key", each.first}, {"operations", each.second.size()}};
           })},
          {"quotaQueues", listed(s.charging.all(), [](auto& each) {
             return api::json::object{{"namespace", each.first}, {"operations", each.second.size()}};
           })}};
}

} // namespace

worker_actor::behavior_type worker(worker_state::self_pointer self, context_ptr context,
                                   directory::directory_actor directory) {
  auto& s = self->state;
  s.context = std::move(context);
  s.directory = directory;
  s.random = s.context->env->random();
  s.draw = [&s] { return s.random(); };
  s.gate.seats = s.context->seats;
  s.providers = {s.context->providers,
                 {[&s](auto what, auto then) { s.call_out(std::move(what), std::move(then)); },
                  [&s] { return s.context->env->now(); }}};
  const dependencies needs(self, directory);
  s.members.bind(needs, [&s](std::uint32_t) { s.store = s.members.find(0); });
  s.members.follow(shards::shard_map{});
  needs.subscribe(shards::shards_role);
  needs.watch(extension_role, [self](const caf::strong_actor_ptr& provider) {
    // Connections stay in their process, so a registrar on another host cannot serve them.
    const bool local = provider && provider->node() == self->node();
    self->state.registrar = caf::actor_cast<extension_actor>(local ? provider : nullptr);
  });
  needs.bind(metrics::metrics_role, s.measures);
  needs.bind(outbound::outbound_role, s.outside);
  s.follower = {[&s](const std::string& type) { s.follow_cache(type); },
                [&s](std::function<void()> then) { s.after(first_cache_delay, std::move(then)); }};
  for (auto& type : cache_follower::always()) s.follower.follow(type.text());
  for (auto* types :
       {&admission_view::types(), &reference_view::types(), &access_view::types(), &admitter_view::types(),
        &flow_gate::types()})
    for (auto& type : *types)
      needs.follow(type.text(), {}, [&s, type](const caf::strong_actor_ptr& provider) {
        if (access_view::takes(type))
          s.access.informers[type] = caf::actor_cast<informer::dated_informer_actor>(provider);
      });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](call_atom, const shared<call>& what) -> caf::result<shared<reply>> {
        auto& state = self->state;
        auto trail = begin_trail(*state.context, *what, state.rights());
        auto done = [=, context = state.context](reply r) {
          end_trail(*context, trail, *what, r);
          return share(std::move(r));
        };
        if (auto ok = state.allow(attributes_of(*what)); !ok) return done(failed(ok.error()));
        auto promise = self->make_promise<shared<reply>>();
        state.execute(what, [=](reply r) { promise.deliver(done(std::move(r))); }, false, trail);
        return promise;
      },
      [=](http_atom, const http_exchange_ptr& x) { self->state.handle(x); },
      [=](changed_atom, const shared<informer::update>& update) {
        auto& state = self->state;
        if (access_view::takes(update->type)) return state.access.apply(*update);
        if (admitter_view::takes(update->type)) return state.hooks.apply(*update);
        if (flow_gate::takes(update->type)) return state.gate.apply(*update);
        reference_view::takes(update->type) ? state.references.apply(*update) : state.view.apply(*update);
      },
      [=](changed_atom, const shared<shards::shard_map>& map) { self->state.map_changed(map); },
      [=](retry_atom, std::uint64_t ticket) { self->state.retry(ticket); },
  };
}

} // namespace troupe::actors::apiserver
