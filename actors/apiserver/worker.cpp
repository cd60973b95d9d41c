#include "actors/apiserver/worker.hpp"
#include "actors/apiserver/filter_chain.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/values.hpp"
#include "policies/framework/health/problems/encryption_secret_missing.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

/// The classes of one worker. Each uses only those that are declared before it.
struct worker_parts {
  worker_parts(worker_env::actor& self, context_ptr context, const directory::directory_actor& directory)
      : needs(&self, directory), env(self, std::move(context)), stores(env, needs), remote(env, needs),
        caches(env, needs, meter), providers(env, remote), access(env, providers), tokens(env, caches),
        reviews(env, access, providers, tokens), registry(env, needs, stores, caches, remote, access, reviews),
        sessions(env, caches, remote, registry, directory),
        filters(env, needs, providers, tokens, access, gate, meter, remote, registry, sessions) {
    gate.seats = env.config().seats;
    gate.workers = env.config().workers;
    access.follow(needs);
    for (const auto* types : {&admission_view::types(), &admitter_view::types(), &flow_gate::types()})
      for (const auto& type : *types)
        needs.follow(type.text());
  }

  void report_missing_secret(const shards::shard_map& map) {
    std::string cause;
    if (map.encrypted)
      for (const auto& type : map.encrypted->types)
        if (!shards::check_encryption_key(env.config().cipher, &map, type))
          cause = "this API server lacks the current encryption secret, so it cannot write " + type;
    health::reporter(*env.self()).set(health::encryption_secret_missing, "", cause);
  }

  [[nodiscard]] api::json::object describe() const {
    const auto store = stores.first();
    return {{"ready", filters.ready()},
            {"store", store ? store.id() : 0},
            {"watchCaches", caches.available()},
            {"types", caches.all().size()},
            {"inProgress", registry.operations().in_progress()},
            {"priorityLevels", gate.describe()},
            {"waitingToRetry", env.pending_timers()},
            {"queues", registry.operations().describe()},
            {"quotaQueues", registry.writes().describe_quota_queues()}};
  }

  dependencies needs;
  worker_env env;
  request_meter meter;
  flow_gate gate;
  store_client stores;
  remote_client remote;
  cache_client caches;
  provider_client providers;
  authorizer access;
  token_validator tokens;
  review_handler reviews;
  resource_registry registry;
  session_factory sessions;
  filter_chain filters;
};

worker_state::worker_state() = default;

worker_state::~worker_state() = default;

worker_actor::behavior_type worker(worker_state::self_pointer self, context_ptr context,
                                   directory::directory_actor directory) {
  self->state.parts = std::make_unique<worker_parts>(*self, std::move(context), directory);
  auto* parts = self->state.parts.get();
  tell_state(self, [parts] { return parts->describe(); });
  return {
      [parts](call_atom, const shared<call>& request) { return parts->filters.handle(request); },
      [parts](http_atom, const http_exchange_ptr& x) { parts->filters.handle(x); },
      [parts](changed_atom, const shared<informer::update>& update) {
        if (authorizer::takes(update->type)) return parts->access.apply(*update);
        flow_gate::takes(update->type) ? parts->gate.apply(*update) : parts->registry.apply(*update);
      },
      [parts](changed_atom, const shared<shards::shard_map>& map) {
        parts->stores.set_map(map);
        parts->report_missing_secret(*map);
      },
      [parts](body_sent_atom, std::uint64_t timer) { parts->env.fire(timer); },
  };
}

} // namespace troupe::actors::apiserver
