#include "actors/apiserver/cache_client.hpp"
#include "actors/apiserver/handlers/view.hpp"
#include "actors/apiserver/operation.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

const std::vector<api::group_resource>& cache_follower::always() {
  static const std::vector<api::group_resource> all = [] {
    // What references of pods, tokens, evictions and the ways to pods are looked up in.
    std::vector<api::group_resource> out{{"", "pods"},
                                         {"", "nodes"},
                                         {"", "secrets"},
                                         {"", "services"},
                                         {"", "endpoints"},
                                         {"discovery.k8s.io", "endpointslices"},
                                         {"policy", "poddisruptionbudgets"}};
    auto& admission = admission_view::types();
    out.insert(out.end(), admission.begin(), admission.end());
    return out;
  }();
  return all;
}

void cache_follower::follow(const std::string& type) {
  if (followed_.insert(type).second) watch_(type);
}

void cache_follower::when_there(const api::group_resource& type, std::function<void()> then) {
  auto text = type.text();
  if (!followed_.contains(text)) {
    follow(text);
    awaited_[text];
    later_([=, this] { came(text); });
  }
  auto found = awaited_.find(text);
  if (found == awaited_.end()) return then();
  found->second.push_back(std::move(then));
}

bool cache_follower::forget(const std::string& type) {
  if (awaited_.contains(type)) return false;
  followed_.erase(type);
  return true;
}

void cache_follower::came(const std::string& type) {
  auto waiting = awaited_.extract(type);
  if (waiting.empty()) return;
  for (auto& then : waiting.mapped())
    then();
}

namespace {

/// How long the first request for a type waits for its cache.
constexpr caf::timespan cache_start_timeout{std::chrono::seconds(3)};

} // namespace

api::status cache_not_ready(const std::string& type) {
  return api::service_unavailable("the cache of " + type + " is not ready");
}

api::status cache_suspended(const std::string& type) {
  return api::service_unavailable("admission needs " + type +
                                  ", which do not fit into this server's memory budget; delete some, or retry later");
}

cache_client::cache_client(worker_env& env, dependencies needs, request_meter& meter)
    : env_(env), needs_(std::move(needs)), meter_(meter),
      follower_([this](const std::string& type) { follow(type); },
                [this](callback then) { env_.start_timer(cache_start_timeout, std::move(then)); }) {
  for (const auto& type : cache_follower::always())
    follower_.follow(type.text());
}

void cache_client::follow(const std::string& type) {
  needs_.watch(roles::watch_cache_of(type), [this, type](const cache& provider) {
    caches_[type] = provider;
    if (provider) return follower_.came(type);
    // The cache of a custom resource stops when its CRD is deleted.
    if (policies::schema::registry::builtin().find_stored(api::parse_group_resource(type)) || !follower_.forget(type))
      return;
    caches_.erase(type);
    meter_.forget(type);
    needs_.forget(roles::watch_cache_of(type));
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
  return watch_cache::client(env_.core(), from, env_.config().read_timeout).get(ns, name, at_least);
}

response_of<shared<watch_cache::list_result>> cache_client::list(const cache& from, watch_cache::list_query query) {
  return watch_cache::client(env_.core(), from, env_.config().read_timeout).list(share(std::move(query)));
}

task<> cache_client::start(const api::group_resource& type) {
  completion<> started;
  when_ready(type, started.callback());
  co_await started;
}

task<shared<watch_cache::list_result>> cache_client::try_list(const api::group_resource& type,
                                                              const watch_cache::list_query& query) {
  co_await start(type);
  const auto from = caches_[type.text()];
  if (!from) co_return shared<watch_cache::list_result>();
  const auto found = co_await list(from, query).or_error();
  co_return found.value_or(shared<watch_cache::list_result>());
}

task<object_handle> cache_client::latest(const api::group_resource& type, const api::object_key& key) {
  const auto& from = require(type.text());
  co_return co_await get(from, key.ns, key.name);
}

} // namespace troupe::actors::apiserver
