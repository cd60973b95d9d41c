#pragma once
#include "actors/apiserver/registry.hpp"

namespace troupe::actors::apiserver {

/// Starts the actors that serve long-running requests, or responds with the reason why it cannot.
class session_factory {
public:
  session_factory(worker_env& env, cache_client& caches, const remote_client& remote, resource_registry& registry,
                  directory::directory_actor directory)
      : env_(env), caches_(caches), remote_(remote), registry_(registry), directory_(std::move(directory)) {}

  void watch(http_call&& c, const api::group_resource& storage, const http_exchange_ptr& x);
  /// Serves log, exec, attach, portforward and proxy.
  void connect(http_call&& c, const policies::schema::descriptor_ptr& type, const http_exchange_ptr& x);

private:
  void spawn_watch(http_call c, const http_exchange_ptr& x);
  void spawn_stream(http_call c, const http_exchange_ptr& x);

  worker_env& env_;
  cache_client& caches_;
  const remote_client& remote_;
  resource_registry& registry_;
  directory::directory_actor directory_;
};

} // namespace troupe::actors::apiserver
