#pragma once
#include "actors/apiserver/request_meter.hpp"
#include "actors/apiserver/worker.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/api/resource.hpp"
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::apiserver {

/// Which watch caches a worker follows: those that every request may need, and others from the first request for their
/// type on.
class cache_follower {
public:
  [[nodiscard]] static const std::vector<api::group_resource>& always();

  /// `watch` asks for the cache of a type; `later` calls back after the time that a request waits for one.
  cache_follower() = default;
  cache_follower(std::function<void(const std::string& type)> watch, std::function<void(std::function<void()>)> later)
      : watch_(std::move(watch)), later_(std::move(later)) {}

  void follow(const std::string& type);
  /// Whether `when_there` would continue at once.
  [[nodiscard]] bool is_settled(const std::string& type) const {
    return followed_.contains(type) && !awaited_.contains(type);
  }
  /// Goes on when the cache is there, or does not come.
  void when_there(const api::group_resource& type, std::function<void()> then);
  void came(const std::string& type);
  /// The next request for the type follows it again. Returns false, and keeps it, while requests wait for its cache.
  bool forget(const std::string& type);

private:
  std::function<void(const std::string&)> watch_;
  std::function<void(std::function<void()>)> later_;
  std::set<std::string> followed_;
  std::map<std::string, std::vector<std::function<void()>>> awaited_;
};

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
[[nodiscard]] api::status cache_suspended(const std::string& type);

} // namespace troupe::actors::apiserver
