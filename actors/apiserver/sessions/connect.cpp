#include "actors/apiserver/sessions/connect.hpp"
#include "actors/apiserver/sessions/log_session.hpp"
#include "actors/apiserver/sessions/proxy_session.hpp"
#include "actors/apiserver/sessions/stream_session.hpp"
#include "policies/apiserver/pipeline/route.hpp"

namespace troupe::actors::apiserver {

void open_session(caf::local_actor* parent, http_call c, const http_exchange_ptr& x, const context_ptr& context,
                  const std::map<std::string, watch_cache::watch_cache_actor>& caches,
                  const directory::directory_actor& directory) {
  auto found = caches.find("pods");
  auto pods = found == caches.end() ? watch_cache::watch_cache_actor{} : found->second;
  if (!pods) return respond_status(x->responder, api::service_unavailable("the cache of pods is not ready"));
  session_config config{std::move(c), x, context, pods, directory};
  if (policies::pipeline::is_proxy(config.request.path))
    parent->spawn(proxy_session, proxy_config{std::move(config), caches});
  else if (config.request.path.subresource == "log")
    parent->spawn(log_session, std::move(config));
  else if (config.request.path.subresource == "portforward")
    parent->spawn(forward_session, std::move(config));
  else
    parent->spawn(stream_session, std::move(config));
}

} // namespace troupe::actors::apiserver
