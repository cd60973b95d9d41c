#include "tools/troupe/node_readiness.hpp"
#include "actors/cluster/assembly/runtime.hpp"
#include "actors/framework/api_client/client.hpp"
#include "policies/api/views/core_v1.hpp"
#include <caf/actor_cast.hpp>
#include <caf/scoped_actor.hpp>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

constexpr auto readiness_timeout = std::chrono::seconds(2);

caf::actor look_up_role(caf::scoped_actor& self, const actors::directory::directory_actor& directory,
                        const std::string& role) {
  caf::actor found;
  self->request(directory, readiness_timeout, actors::lookup_atom::value, role)
      .receive([&](const caf::strong_actor_ptr& actor) { found = caf::actor_cast<caf::actor>(actor); },
               [](caf::error&) {});
  return found;
}

node_readiness readiness_from_status(corev1::node_status status) {
  node_readiness out{"the kubelet has not reported its status", true};
  for (const auto condition : status.conditions()) {
    const bool is_true = condition.status() == "True";
    if (condition.type() != "Ready") {
      if (is_true) out.warnings.push_back(fmt::format("{}: {}", condition.type(), condition.message()));
    } else if (is_true) {
      out.problem.clear();
    } else if (!condition.message().empty()) {
      out.problem = condition.message();
    }
  }
  return out;
}

} // namespace

node_readiness check_node_readiness(caf::actor_system& system, const actors::directory::directory_actor& directory,
                                    const actors::cluster::cluster_config& config) {
  namespace apiserver = actors::apiserver;
  if (!config.worker) return {};
  if (auto problem = actors::cluster::runtime_problem(config); !problem.empty()) return {std::move(problem)};
  caf::scoped_actor self(system);
  // After a restart the Node still has the status of the previous process, so the object alone proves nothing.
  if (!look_up_role(self, directory, "kubelet/" + config.node_name)) return {"the kubelet has not started", true};
  node_readiness out{"the API server does not respond", true};
  const auto server = look_up_role(self, directory, "apiserver");
  if (!server) return out;
  apiserver::call call =
      *apiserver::get(apiserver::node(config.node_name), {"", "v1", "nodes"}, {"", config.node_name});
  call.query["resourceVersion"] = "0";
  self->request(caf::actor_cast<apiserver::apiserver_actor>(server), readiness_timeout, actors::call_atom::value,
                actors::share(std::move(call)))
      .receive(
          [&](const actors::shared<apiserver::reply>& reply) {
            if (reply->ok() && reply->object)
              out = readiness_from_status(reply->object->status());
            else
              out.problem =
                  reply->code == 404 ? std::string("the node is not registered") : std::string(reply->message());
          },
          [](caf::error&) {});
  return out;
}

} // namespace troupe::tools
