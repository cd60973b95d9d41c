#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "net/haproxy/daemon.hpp"
#include "policies/framework/listeners.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>
#include <functional>
#include <memory>

namespace troupe::actors::ingress {

/// Both stay in the process.
struct proxy_job {
  std::shared_ptr<const policies::http_routes::routing_table> table; ///< null: no proxy is to run
};
struct proxy_report {
  net::haproxy::outcome outcome;
};

/// The one that runs the proxy. It blocks, so it has a thread of its own, and lives only while there are ingresses.
using driver_actor = caf::typed_actor<caf::replies_to<write_atom, proxy_job>::with<proxy_report>,
                                      /// Whether the proxy still runs with the last table.
                                      caf::replies_to<status_atom>::with<bool>>;

using driver_maker = std::function<driver_actor(caf::local_actor& parent)>;

/// Of the actor that runs HAProxy, with its files below the instance's `run_dir`: keys do not get onto a disk.
[[nodiscard]] driver_maker haproxy_driver(environment_ptr env, const std::string& run_dir, net::haproxy::settings how,
                                          const std::vector<policies::planned_listener>& node_listeners);

/// Ends the proxy of a stopped instance. Blocks; fine if there is none. What could not be removed.
[[nodiscard]] std::vector<std::string> purge(const std::string& run_dir);

} // namespace troupe::actors::ingress

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::ingress::proxy_job)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::ingress::proxy_report)
