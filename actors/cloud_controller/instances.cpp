#include "actors/cloud_controller/controller.hpp"
#include "policies/api/pod.hpp"
#include "policies/cloud_controller/instance.hpp"

/// Nodes, and the routes to their pods.
namespace troupe::actors::cloud {

namespace {
const apiserver::resource_path nodes_path{"", "v1", "nodes"};

apiserver::call_ptr node_write(const apiserver::user& user, const api::object& node, const rules::node_step& step) {
  using kind = rules::node_step::kind;
  if (step.what != kind::remove)
    return apiserver::merge_patch(user, nodes_path, node.key(), step.patch, step.what == kind::patch ? "" : "status");
  // A node that has reported since the request to the provider must stay.
  api::json::object options{
      {"preconditions", {{"uid", node.uid()}, {"resourceVersion", std::to_string(node.revision())}}}};
  return apiserver::remove(user, nodes_path, node.key(), std::move(options));
}
} // namespace

task<> controller_state::sync_instance(work_item t) {
  using kind = rules::node_step::kind;
  auto node = nodes.find(t.key);
  if (!node || !rules::has_instance(*node)) co_return done(t);
  const api::json::object request{{"name", node->name()},
                                  {"providerID", corev1::node(*node).spec().provider_id()},
                                  {"address", rules::internal_address(*node)}};
  auto instance = co_await call_provider(rules::operation::get_instance, request);
  if (!instance.ok()) co_return retry(t, instance.error);
  for (;;) {
    const auto step = rules::next_node_step(*node, instance.body);
    if (step.what == kind::wait) co_return retry(t, "the provider has no instance for node " + t.key.name);
    if (step.what == kind::none) break;
    const auto reply = co_await call_api(node_write(who, *node, step));
    if (reply.code == 404 || reply.code == 409) co_return retry(t, "");
    if (!reply.ok()) co_return retry(t, reply.message());
    if (step.what == kind::remove) {
      record(*node, false, "DeletingNode",
             fmt::format("Deleting node {} because it does not exist in the cloud provider", node->name()));
      co_return done(t);
    }
    if (step.what == kind::patch && rules::has_taint(*node, rules::uninitialized_taint))
      record(*node, false, "Synced", "Node synced successfully");
    if (step.what == kind::patch) break;
    instance.body.erase("addresses");
    node = reply.object.pointer();
  }
  const auto period = api::is_node_ready(*node) ? config.node_period : config.lost_node_period;
  done(t, std::chrono::duration_cast<api::duration>(period));
}

task<> controller_state::sync_routes(work_item t) {
  const auto present = co_await call_provider(rules::operation::list_routes);
  if (!present.ok()) co_return retry(t, present.error);
  auto steps = rules::plan_routes(nodes, *api::array_at(present.body, {"items"}), config.cluster_cidr);
  std::erase_if(steps, [this](auto& step) {
    return step.operation.empty() && !rules::network_patch(*nodes.find({"", step.node}), true, env->now());
  });
  std::string failure; // A route that fails must not delay the others.
  for (const auto& step : steps) {
    if (self->clock().now() < paused_until) co_return retry(t, failure);
    rules::answer result;
    if (!step.operation.empty()) result = co_await call_provider(step.operation, step.request);
    if (!result.ok()) failure = result.error;
    const auto node = nodes.find({"", step.node});
    if (!node) continue;
    if (!result.ok())
      record(*node, true, "FailedToCreateRoute",
             fmt::format("Could not create route {} for node {}: {}", api::string_at(step.request, {"destination"}),
                         step.node, result.error));
    const auto patch = rules::network_patch(*node, result.ok(), env->now());
    if (!patch) continue;
    const auto write = apiserver::strategic_patch(who, nodes_path, node->key(), *patch, "status");
    const auto reply = co_await call_api(write);
    if (!reply.ok()) failure = reply.message();
  }
  failure.empty() ? done(t, facts.value().resync) : retry(t, failure);
}

} // namespace troupe::actors::cloud
