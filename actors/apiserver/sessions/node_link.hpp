#pragma once
#include "actors/apiserver/http.hpp"
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/task.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "actors/framework/streams/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include <caf/actor.hpp>
#include <caf/event_based_actor.hpp>
#include <functional>

namespace troupe::actors::apiserver {

/// What a session needs to reach a pod's kubelet.
struct session_config {
  http_call request;
  http_exchange_ptr exchange;
  context_ptr context;
  watch_cache::watch_cache_actor pods;
  directory::directory_actor directory;
};

/// Reads the pod, finds its kubelet and opens a session with `self` as the client's end. Returns the node's end, or the
/// Status for the user. For sessions of one container, an empty container name is completed as Kubernetes does: the
/// only one, or the one that the annotation kubectl.kubernetes.io/default-container names.
task<api::result<caf::actor>> open_kubelet(actor_core& self, const session_config& config, streams::request wanted);
/// Opens a session on a known node. The caller has checked the pod, if there is one.
task<api::result<caf::actor>> open_on_node(actor_core& self, const session_config& config, const std::string& node,
                                           const streams::request& wanted);

/// For whom a session is, and what it reaches. Without the command: people write secrets there.
[[nodiscard]] api::json::object describe(const session_config& config);

/// The options of the query as a request to the kubelet.
[[nodiscard]] api::result<streams::request> stream_request_of(const http_call& c);

} // namespace troupe::actors::apiserver
