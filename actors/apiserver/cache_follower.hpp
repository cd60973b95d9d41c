#pragma once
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

} // namespace troupe::actors::apiserver
