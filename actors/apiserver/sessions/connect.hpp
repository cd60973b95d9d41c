#pragma once
#include "actors/apiserver/http.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include <caf/fwd.hpp>
#include <map>
#include <string>

namespace troupe::actors::apiserver {

/// Starts a session of log, exec, attach, port-forward or a proxy: finds the pod, its node and the node's kubelet, and
/// spawns the actor that joins the client's connection to the kubelet's end. Failures are answered as a Status.
/// `caches` has the watch caches by type.
void open_session(caf::local_actor* parent, http_call c, const http_exchange_ptr& x, const context_ptr& context,
                  const std::map<std::string, watch_cache::watch_cache_actor>& caches,
                  const directory::directory_actor& directory);

} // namespace troupe::actors::apiserver
