#include "actors/apiserver/node_api/whole_cache.hpp"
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

  /// Sends a request to the cache, and passes its response to `then` or its error to `promise`.
  template <class Response, class... Ts>
  void ask(const untyped_promise& promise, std::function<void(const Response&)> then, const Ts&... request);
  template <class Response, class... Ts> caf::result<Response> forward(const Ts&... request);
  caf::result<std::int64_t> watch(watch_cache::watch_query query, const caf::actor& subscriber);
  void expire(const subscription& ended) const;
  void expire_all();

  self_pointer self;
  filtered_cache_config config;
  watch_cache_actor cache;
  std::size_t waiting = 0;
  std::vector<subscription> subscriptions;
};

template <class Response, class... Ts>
void whole_cache_state::ask(const untyped_promise& promise, std::function<void(const Response&)> then,
                            const Ts&... request) {
  if (!cache) return promise.deliver(make_error(errc::unavailable, config.type.text()));
  if (waiting >= tunable("node_api.waiting_reads", config.limits.reads_max, 2))
    return promise.deliver(make_error(errc::overloaded, config.type.text()));
  ++waiting;
  self->request(cache, config.limits.read_timeout, request...)
      .then(
          [this, then = std::move(then)](const Response& response) {
            --waiting;
            then(response);
          },
          [this, promise](caf::error& e) {
            --waiting;
            promise.deliver(std::move(e));
          });
}

template <class Response, class... Ts> caf::result<Response> whole_cache_state::forward(const Ts&... request) {
  const auto promise = self->make_untyped_promise();
  ask<Response>(promise, [promise](const Response& response) { promise.deliver(response); }, request...);
  return promise;
}

caf::result<std::int64_t> whole_cache_state::watch(watch_cache::watch_query query, const caf::actor& subscriber) {
  query.credit = std::min(query.credit, config.limits.credit_max);
  const auto promise = self->make_untyped_promise();
  const auto subscribe = [this, promise, query, subscriber](const object_handle&) {
    if (subscriptions.size() >= config.limits.watches_max) {
      expire(subscriptions.front());
      subscriptions.erase(subscriptions.begin());
    }
    subscriptions.push_back({query.id, subscriber});
    ask<std::int64_t>(
        promise, [promise](const std::int64_t& oldest) { promise.deliver(oldest); }, watch_atom::value, share(query),
        subscriber);
  };
  // The cache would accept a revision that the store has never reached. This read fails for one.
  ask<object_handle>(promise, subscribe, read_atom::value, std::string("-"), std::string("-"), query.after);
  return promise;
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
  dependencies(self, directory).watch("watch_cache/" + config.type.text(), [&s](const caf::strong_actor_ptr& cache) {
    s.expire_all();
    s.cache = caf::actor_cast<watch_cache_actor>(cache);
  });
  tell_state(self, [&s] {
    return api::json::object{{"node", s.config.node},
                             {"type", s.config.type.text()},
                             {"watchCache", static_cast<bool>(s.cache)},
                             {"readsWaiting", s.waiting},
                             {"watches", s.subscriptions.size()}};
  });
  return {
      [&s](read_atom read, const std::string& ns, const std::string& name, std::int64_t at_least) {
        return s.forward<object_handle>(read, ns, name, at_least);
      },
      [&s](list_atom list, const shared<watch_cache::list_query>& query) {
        auto own = *query;
        own.for_informer = true;
        return s.forward<shared<watch_cache::list_result>>(list, share(std::move(own)));
      },
      [&s](watch_atom, const shared<watch_cache::watch_query>& query, const caf::actor& subscriber) {
        return s.watch(*query, subscriber);
      },
      [&s](cancel_atom cancel, std::uint64_t id, const caf::actor& subscriber) {
        if (std::erase(s.subscriptions, whole_cache_state::subscription{id, subscriber}) > 0)
          actors::notify(s.cache, cancel, id, subscriber);
      },
      [&s](credit_atom credit, std::uint64_t id, const caf::actor& subscriber, std::uint32_t batches) {
        actors::notify(s.cache, credit, id, subscriber, std::min(batches, s.config.limits.credit_max));
      },
      [](event_atom, const shared<store::event_batch>&) {},
      [](tick_atom) {},
  };
}

} // namespace

watch_cache_actor spawn_whole_cache(caf::local_actor& parent, const filtered_cache_config& config,
                                    const directory::directory_actor& directory) {
  return parent.spawn<caf::linked>(whole_cache, config, directory);
}

} // namespace troupe::actors::node_api
