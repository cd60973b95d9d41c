#include "actors/apiserver/node_api/proxies.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/apiserver/node_api/filtered_cache.hpp"
#include "actors/apiserver/node_api/relays.hpp"
#include "actors/apiserver/watch_cache/link_pacing.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/annotator.hpp"
#include "actors/store/interface/problems.hpp"
#include "policies/apiserver/pipeline/link_request.hpp"
#include "policies/framework/grants.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <utility>

namespace troupe::actors::node_api {

/// Spawns an actor, linked to `parent`, that lets one node use the watch cache of a type within the node's limits. The
/// events come straight from that cache and carry the store's revisions, so a watch can resume on any API server.
[[nodiscard]] watch_cache::watch_cache_actor spawn_whole_cache(caf::local_actor& parent,
                                                               const filtered_cache_config& config,
                                                               const directory::directory_actor& directory);

namespace {

using watch_cache::watch_cache_actor;

struct whole_cache_state {
  static inline const char* name = "whole_cache";
  using self_pointer = stateful<whole_cache_state, watch_cache_actor::base>*;
  explicit whole_cache_state(self_pointer s) : self(s) {}
  ~whole_cache_state() {
    for (const auto& each : subscriptions)
      actors::notify(cache, cancel_atom::value, each.id, each.subscriber);
  }

  struct subscription {
    std::uint64_t id = 0;
    caf::actor subscriber;
    bool operator==(const subscription&) const = default;
  };

  /// Sends a request to the cache, within the node's limit of waiting requests.
  template <class T> task<T> limited(std::function<response_of<T>(const relayed_cache_client&)> send);
  task<object_handle> read(const std::string& ns, const std::string& object, std::int64_t at_least) {
    return limited<object_handle>([=](const auto& client) { return client.get(ns, object, at_least); });
  }
  task<std::int64_t> watch(watch_cache::watch_query query, caf::actor subscriber);
  void expire(const subscription& ended) const;
  void expire_all();

  self_pointer self;
  filtered_cache_config config;
  watch_cache_actor cache;
  std::size_t waiting = 0;
  std::vector<subscription> subscriptions;
};

template <class T> task<T> whole_cache_state::limited(std::function<response_of<T>(const relayed_cache_client&)> send) {
  if (!cache) throw request_error(make_error(errc::unavailable, config.type.text()));
  if (waiting >= tunable("node_api.waiting_reads", config.limits.reads_max, 2))
    throw request_error(make_error(errc::overloaded, config.type.text()));
  const relayed_cache_client client(self->core(), cache, config.limits.read_timeout);
  ++waiting;
  const auto response = co_await send(client).or_error();
  --waiting;
  if (!response) throw request_error(response.error());
  co_return *response;
}

task<std::int64_t> whole_cache_state::watch(watch_cache::watch_query query, caf::actor subscriber) {
  query.accepts_partial = false;
  query.credit = std::min(query.credit, config.limits.credit_max);
  // The cache would accept a revision that the store has never reached. This read fails for one.
  const std::string no_name = "-";
  co_await read(no_name, no_name, query.after);
  if (subscriptions.size() >= config.limits.watches_max) {
    expire(subscriptions.front());
    subscriptions.erase(subscriptions.begin());
  }
  subscriptions.push_back({query.id, subscriber});
  auto started = limited<std::int64_t>([&](const auto& client) { return client.watch_for(subscriber, share(query)); });
  co_return co_await started;
}

void whole_cache_state::expire(const subscription& ended) const {
  actors::notify(cache, cancel_atom::value, ended.id, ended.subscriber);
  watch_cache::event_batch last;
  last.id = ended.id;
  last.ended = watch_cache::event_batch::end::expired;
  actors::notify(ended.subscriber, event_atom::value, share(std::move(last)));
}

void whole_cache_state::expire_all() {
  for (const auto& each : std::exchange(subscriptions, {}))
    expire(each);
}

watch_cache_actor::behavior_type whole_cache(whole_cache_state::self_pointer self, const filtered_cache_config& config,
                                             const directory::directory_actor& directory) {
  auto& s = self->state;
  s.config = config;
  dependencies(self, directory).watch(roles::watch_cache_of(config.type.text()), [&s](const watch_cache_actor& cache) {
    s.expire_all();
    s.cache = cache;
  });
  tell_state(self, [&s] {
    return api::json::object{{"node", s.config.node},
                             {"type", s.config.type.text()},
                             {"watchCache", static_cast<bool>(s.cache)},
                             {"readsWaiting", s.waiting},
                             {"watches", s.subscriptions.size()}};
  });
  return {
      [&s](read_atom, const std::string& ns, const std::string& name, std::int64_t at_least) {
        return s.self->respond_with(s.read(ns, name, at_least));
      },
      [&s](list_atom, const shared<watch_cache::list_query>& query) {
        auto own = *query;
        own.for_informer = own.accepts_partial = true; // The proxy loads the bodies, a page at a time.
        return s.self->respond_with(
            s.limited<shared<watch_cache::list_result>>([own](const auto& client) { return client.list(share(own)); }));
      },
      [&s](watch_atom, const shared<watch_cache::watch_query>& query, const caf::actor& subscriber) {
        return s.self->respond_with(s.watch(*query, subscriber));
      },
      [&s](cancel_atom cancel, std::uint64_t id, const caf::actor& subscriber) {
        if (std::erase(s.subscriptions, whole_cache_state::subscription{id, subscriber}) > 0)
          actors::notify(s.cache, cancel, id, subscriber);
      },
      [&s](credit_atom credit, std::uint64_t id, const caf::actor& subscriber, std::uint32_t batches) {
        if (std::ranges::count(s.subscriptions, whole_cache_state::subscription{id, subscriber}) > 0)
          actors::notify(s.cache, credit, id, subscriber, std::min(batches, s.config.limits.credit_max));
      },
      [](event_atom, const shared<store::event_batch>&) {},
  };
}

} // namespace

watch_cache_actor spawn_whole_cache(caf::local_actor& parent, const filtered_cache_config& config,
                                    const directory::directory_actor& directory) {
  return parent.spawn<caf::linked>(whole_cache, config, directory);
}

namespace {

using apiserver::call;
using apiserver::reply;

constexpr auto lookup_timeout = caf::timespan{std::chrono::seconds(6)};

shared<reply> failed(const api::status& s) {
  reply r;
  r.code = s.code;
  r.object = api::object::make(s.document());
  return share(std::move(r));
}

/// For the node's ears, too.
api::json::object describe(const api_proxy_state& s) {
  return {{"node", s.node}, {"apiServer", bool(s.api)}, {"callsUnderWay", s.under_way}};
}

/// Of the user that the caller claims to be, only the name counts, and only if one of its components has that name.
apiserver::user identity_of(const std::string& node, policies::cluster::component_set components,
                            const apiserver::user& claimed) {
  if (policies::cluster::may_act_as(components, claimed.name)) return apiserver::component(claimed.name);
  return events::host_identity{node, components.has(policies::cluster::component::kubelet)}.user();
}

api::result<void> check_link_call(const call& c) {
  using apiserver::verb;
  if (c.what > verb::connect) return api::failure(api::bad_request("the verb is unknown"));
  return policies::pipeline::check_link_request(
      {.is_collection_verb = c.what == verb::list || c.what == verb::remove_collection,
       .is_create = c.what == verb::create,
       .resource = c.resource,
       .subresource = c.subresource,
       .ns = c.ns,
       .name = c.name,
       .content_type = c.content_type,
       .body_bytes = c.body.size()});
}

/// A response that exceeds the frame limit would close the link.
shared<reply> fit_for_link(const call& request, const shared<reply>& response) {
  constexpr std::size_t list_bytes_max = 48 << 20;
  if (request.what == apiserver::verb::remove_collection) {
    auto out = *response;
    out.items.clear(); // No component reads the objects that it has deleted.
    return share(std::move(out));
  }
  std::size_t bytes = 0;
  for (const auto& item : response->items)
    bytes += item->encoded()->size();
  if (bytes <= list_bytes_max) return response;
  return failed(api::bad_request("the list is larger than 48 MiB; request it with a limit"));
}

caf::error refused(const char* what) { return make_error(errc::invalid_argument, what); }

} // namespace

caf::result<shared<reply>> api_proxy_state::pass(const shared<call>& given) {
  if (!given) return failed(api::bad_request("the request is empty"));
  const auto components = granted->load();
  // Each controller has its own calls under way.
  constexpr std::size_t controllers_factor = 16;
  const auto factor = components.has(policies::cluster::component::controller_manager) ? controllers_factor : 1;
  if (under_way >= factor * tunable("node_api.calls", limits.calls_max, 2))
    return failed(api::too_many_requests("too many requests, please try again later"));
  auto c = *given;
  // The API server trusts the field types of a decoded object, but checks those of a body.
  if (c.object) {
    c.content_type = "application/json";
    c.body = *c.object->encoded();
    c.object = object_handle();
  }
  if (const auto valid = check_link_call(c); !valid) return failed(valid.error());
  constexpr std::size_t small_body_bytes = 16 << 10;
  if (c.body.size() > small_body_bytes && body_bytes >= limits.call_bytes_max)
    return failed(api::too_many_requests("too many requests, please try again later"));
  body_bytes += c.body.size();
  memory.set(body_bytes, ++under_way);
  c.who = identity_of(node, components, given->who);
  auto promise = self->make_promise<shared<reply>>();
  auto ours = share(std::move(c));
  api ? forward(ours, promise) : start_task(find_api(ours, promise));
  return promise;
}

void api_proxy_state::finish(const call& finished, answer& promise, shared<reply> r) {
  body_bytes -= finished.body.size();
  memory.set(body_bytes, --under_way);
  const bool is_cut_off = r->code >= 500 && store::has_lost_quorum(self->system());
  promise.deliver(std::move(r));
  if (is_cut_off) self->quit(); // The node API then withdraws its offers.
}

task<> api_proxy_state::find_api(shared<call> c, answer promise) {
  try {
    const auto found = co_await directory::client(self->core(), directory, lookup_timeout).find(roles::api_server);
    if (!api && found) {
      api = found;
      self->monitor(api);
    }
  } catch (const request_error&) {
    co_return finish(*c, promise, failed(api::service_unavailable("the API server is starting")));
  }
  forward(c, promise);
}

void api_proxy_state::forward(const shared<call>& c, answer promise) {
  apiserver::client(self->core(), api, limits.call_timeout)
      .execute(c)
      .then([=, this](const shared<reply>& r) mutable { finish(*c, promise, fit_for_link(*c, r)); },
            [=, this](caf::error& e) mutable {
              bool late = e == caf::sec::request_timeout;
              finish(*c, promise,
                     failed(late ? api::timeout("request did not complete within the allotted timeout")
                                 : api::service_unavailable("the API server is starting")));
            });
}

apiserver::apiserver_actor::behavior_type api_proxy(api_proxy_state::self_pointer self, std::string node,
                                                    granted_components granted, node_api_config limits,
                                                    directory::directory_actor directory) {
  auto& s = self->state;
  s.node = std::move(node);
  s.granted = std::move(granted);
  s.limits = limits;
  s.directory = std::move(directory);
  self->set_down_handler([=](caf::down_msg& down) {
    if (self->state.api && self->state.api.address() == down.source) self->state.api = nullptr;
  });
  tell_state(self, [self] { return describe(self->state); });
  return {[=](call_atom, const shared<call>& c) { return self->state.pass(c); }};
}

bool cache_proxy_state::belongs_to_sender(const caf::actor& subscriber) const {
  auto& sender = self->current_sender();
  return subscriber && sender && sender->node() == subscriber.node();
}

void cache_proxy_state::note_sender() {
  if (const auto& sender = self->current_sender()) process = sender->node();
}

std::shared_ptr<const bool> cache_proxy_state::begin_request(std::string_view ns, std::string_view object) const {
  constexpr std::size_t requests_per_waiting_read = 16, key_bytes_max = 4096;
  if (ns.size() + object.size() > key_bytes_max) throw request_error(refused("the name is too long"));
  if (std::cmp_greater(open_requests.use_count(), requests_per_waiting_read * limits.reads_max))
    throw request_error(make_error(errc::overloaded, type));
  return open_requests;
}

task<std::int64_t> cache_proxy_state::watch(shared<watch_cache::watch_query> query, caf::actor subscriber) {
  const auto counted = begin_request(query->where.ns, query->where.name);
  const auto oldest = co_await cache().watch_for(subscriber, query);
  co_return oldest;
}

task<cache_proxy_state::list_ptr> cache_proxy_state::complete(list_ptr found) {
  const auto wait_limit = delayed < limits.reads_max ? limits.call_timeout : caf::timespan::zero();
  ++delayed;
  auto pacing = watch_cache::wait_for_link(self->core(), process, wait_limit);
  const bool has_room = co_await pacing;
  --delayed;
  if (!has_room) throw request_error(make_error(errc::overloaded, "the link to the node has a backlog"));
  if (std::ranges::none_of(found->items, watch_cache::is_partial)) co_return found;
  // The node can send messages to this actor, so it must not accept those of a subscription to the directory.
  const auto role = roles::watch_cache_of(type);
  const auto source = co_await directory::client(self->core(), directory, timeout).current(role);
  const watch_cache::body_client bodies(self->core(), source, timeout);
  const auto at = has_store_revisions ? found->revision : 0;
  co_return co_await watch_cache::complete_list(bodies, found, at);
}

task<object_handle> cache_proxy_state::read(api::object_key key, std::int64_t at_least) {
  const auto counted = begin_request(key.ns, key.name);
  const auto found = co_await cache().get(key.ns, key.name, at_least);
  const auto single = share(watch_cache::list_result{0, {found}});
  const auto loaded = co_await complete(single);
  co_return loaded->items.front();
}

task<cache_proxy_state::list_ptr> cache_proxy_state::list(shared<watch_cache::list_query> query) {
  const auto counted = begin_request(query->where.ns, query->where.name);
  const auto found = co_await cache().list(query);
  co_return co_await complete(found);
}

task<cache_proxy_state::list_ptr> cache_proxy_state::list_page(std::uint64_t position) {
  const auto counted = begin_request({}, {});
  if (position == 0) {
    const auto everything = share(watch_cache::list_query{});
    paged = co_await cache().list(everything);
  }
  if (!paged || position > paged->items.size()) throw request_error(refused("no list has that position"));
  watch_cache::list_result page{paged->revision, {}};
  for (std::size_t bytes = 0; position < paged->items.size() && bytes < page_bytes; ++position)
    bytes += page.items.emplace_back(paged->items[position])->text_bytes();
  if (page.items.empty()) paged = {};
  const auto found = share(std::move(page));
  co_return co_await complete(found);
}

watch_cache::paged_cache_actor::behavior_type
cache_proxy(cache_proxy_state::self_pointer self, filtered_cache_config config, directory::directory_actor directory) {
  using namespace watch_cache;
  self->state.timeout = config.limits.read_timeout + std::chrono::seconds(1);
  // The node can ask, too: it hears what it knows.
  tell_state(self, [type = config.type.text(), node = config.node] {
    return api::json::object{{"node", node}, {"type", type}};
  });
  // A proxy without its filtered cache would be of no use, nor a filtered cache that nobody reaches.
  self->state.page_bytes = tunable("node_api.page_bytes", config.limits.page_bytes);
  self->state.limits = config.limits;
  self->state.process = self->node();
  self->state.directory = directory;
  self->state.type = config.type.text();
  self->state.has_store_revisions = config.sees == sight::everything && !is_excerpt(config.type);
  if (self->state.has_store_revisions)
    self->state.behind = spawn_whole_cache(*self, config, directory);
  else
    self->state.behind = self->spawn<caf::linked>(filtered_cache, std::move(config), directory);
  return {
      [=](read_atom, const std::string& ns, const std::string& name, std::int64_t at_least) {
        self->state.note_sender();
        return self->respond_with(self->state.read({ns, name}, at_least));
      },
      [=](list_atom, const shared<list_query>& query) -> caf::result<shared<list_result>> {
        if (!query) return refused("the query is missing");
        self->state.note_sender();
        return self->respond_with(self->state.list(query));
      },
      [=](watch_atom, const shared<watch_query>& query, const caf::actor& subscriber) -> caf::result<std::int64_t> {
        if (!query) return refused("the query is missing");
        if (!self->state.belongs_to_sender(subscriber)) return refused("the subscriber belongs to another node");
        return self->respond_with(self->state.watch(query, subscriber));
      },
      [=](cancel_atom a, std::uint64_t id, const caf::actor& subscriber) {
        if (self->state.belongs_to_sender(subscriber)) actors::notify(self->state.behind, a, id, subscriber);
      },
      [=](credit_atom a, std::uint64_t id, const caf::actor& subscriber, std::uint32_t batches) {
        if (self->state.belongs_to_sender(subscriber)) actors::notify(self->state.behind, a, id, subscriber, batches);
      },
      // What a watch cache hears from its own side is nothing that a node may say.
      [=](event_atom, const shared<store::event_batch>&) {},
      [=](list_atom, std::uint64_t position) {
        self->state.note_sender();
        return self->respond_with(self->state.list_page(position));
      },
  };
}

} // namespace troupe::actors::node_api
