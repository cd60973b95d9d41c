#include "actors/apiserver/node_api/whole_cache.hpp"
#include "actors/apiserver/node_api/relays.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>

namespace troupe::actors::node_api {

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

} // namespace troupe::actors::node_api
