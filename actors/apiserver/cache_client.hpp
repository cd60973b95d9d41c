#pragma once
#include "actors/apiserver/cache_follower.hpp"
#include "actors/apiserver/request_meter.hpp"
#include "actors/apiserver/worker_env.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/watch/interface.hpp"

namespace troupe::actors::apiserver {

/// Reads from the watch caches. Types are given as "plural.group".
class cache_client {
public:
  using cache = watch_cache::watch_cache_actor;

  cache_client(worker_env& env, dependencies needs, request_meter& meter);

  /// Returns null if the cache is not ready.
  const cache& operator[](const std::string& type) { return caches_[type]; }
  /// For tasks: throws `status_error` if the cache is not ready.
  const cache& require(const std::string& type);
  /// Starts the cache on first use. Continues when it is ready, or after a timeout.
  template <class Callback> void when_ready(const api::group_resource& type, Callback then) {
    follower_.is_settled(type.text()) ? then() : follower_.when_there(type, std::move(then));
  }
  /// As `when_ready`, for tasks.
  task<> start(const api::group_resource& type);
  /// Whether the caches that any request may need are ready.
  [[nodiscard]] bool ready() const;
  [[nodiscard]] std::size_t available() const;
  [[nodiscard]] const std::map<std::string, cache>& all() const { return caches_; }

  /// `at_least` has the same meaning as in `list_query`.
  response_of<object_handle> get(const cache& from, const std::string& ns, const std::string& name,
                                 std::int64_t at_least = -1);
  /// Reads the latest version of an object, and throws `status_error` if its cache is not ready.
  task<object_handle> latest(const api::group_resource& type, const api::object_key& key);
  response_of<shared<watch_cache::list_result>> list(const cache& from, watch_cache::list_query query);
  /// Waits for the cache and lists from it. Returns null on any failure.
  task<shared<watch_cache::list_result>> try_list(const api::group_resource& type,
                                                  const watch_cache::list_query& query);

private:
  void follow(const std::string& type);

  worker_env& env_;
  dependencies needs_;
  request_meter& meter_;
  std::map<std::string, cache> caches_;
  cache_follower follower_;
};

[[nodiscard]] api::status cache_not_ready(const std::string& type);

} // namespace troupe::actors::apiserver
