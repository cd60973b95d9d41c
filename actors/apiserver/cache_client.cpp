#include "actors/apiserver/cache_client.hpp"
#include "actors/apiserver/operation.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>

namespace troupe::actors::apiserver {

namespace {

/// How long the first request for a type waits for its cache.
constexpr caf::timespan cache_start_timeout{std::chrono::seconds(3)};

} // namespace

api::status cache_not_ready(const std::string& type) {
  return api::service_unavailable("the cache of " + type + " is not ready");
}

cache_client::cache_client(worker_env& env, dependencies needs, request_meter& meter)
    : env_(env), needs_(std::move(needs)), meter_(meter),
      follower_([this](const std::string& type) { follow(type); },
                [this](callback then) { env_.after(cache_start_timeout, std::move(then)); }) {
  for (const auto& type : cache_follower::always())
    follower_.follow(type.text());
}

void cache_client::follow(const std::string& type) {
  needs_.watch("watch_cache/" + type, [this, type](const caf::strong_actor_ptr& provider) {
    caches_[type] = caf::actor_cast<cache>(provider);
    if (provider) return follower_.came(type);
    // The cache of a custom resource stops when its CRD is deleted.
    if (policies::schema::registry::builtin().find_stored(api::parse_group_resource(type)) || !follower_.forget(type))
      return;
    caches_.erase(type);
    meter_.forget(type);
    needs_.forget("watch_cache/" + type);
  });
}

const cache_client::cache& cache_client::require(const std::string& type) {
  if (const auto& found = caches_[type]) return found;
  throw status_error{cache_not_ready(type)};
}

bool cache_client::ready() const {
  return std::ranges::all_of(cache_follower::always(), [this](auto& type) {
    const auto found = caches_.find(type.text());
    return found != caches_.end() && found->second;
  });
}

std::size_t cache_client::available() const {
  return static_cast<std::size_t>(std::ranges::count_if(caches_, [](auto& each) { return !!each.second; }));
}

response_of<object_handle> cache_client::get(const cache& from, const std::string& ns, const std::string& name,
                                             std::int64_t at_least) {
  return env_.self()->request(from, env_.config().read_timeout, read_atom::value, ns, name, at_least);
}

response_of<shared<watch_cache::list_result>> cache_client::list(const cache& from, watch_cache::list_query query) {
  return env_.self()->request(from, env_.config().read_timeout, list_atom::value, share(std::move(query)));
}

void cache_client::try_list(const api::group_resource& type, const watch_cache::list_query& query,
                            const std::function<void(const watch_cache::list_result*)>& then) {
  when_ready(type, [=, this] {
    const auto& from = caches_[type.text()];
    if (!from) return then(nullptr);
    list(from, query)
        .then([then](const shared<watch_cache::list_result>& found) { then(&*found); },
              [then](caf::error&) { then(nullptr); });
  });
}

} // namespace troupe::actors::apiserver
