#include "actors/cloud_controller/controller.hpp"
#include "policies/api/pod.hpp"
#include "policies/cloud_controller/instance.hpp"
#include <algorithm>

/// Nodes, and the routes to their pods.
namespace troupe::actors::cloud {

namespace {
const apiserver::resource_path nodes_path{"", "v1", "nodes"};
} // namespace

void controller_state::sync_instance(const task& t) {
  auto node = nodes.find(t.key);
  if (!node || !rules::has_instance(*node)) return done(t);
  ask(rules::operation::get_instance,
      {{"name", node->name()},
       {"providerID", corev1::node(*node).spec().provider_id()},
       {"address", rules::internal_address(*node)}},
      [this, t, node](const rules::answer& a) { a.ok() ? apply_instance(t, node, a.body) : retry(t, a.error); });
}

void controller_state::apply_instance(const task& t, const api::object_ptr& node, const api::json::object& instance) {
  using kind = rules::node_step::kind;
  const auto step = rules::next_node_step(*node, instance);
  if (step.what == kind::wait) return retry(t, fmt::format("the provider has no instance for node {}", node->name()));
  const auto period = api::is_node_ready(*node) ? config.node_period : config.lost_node_period;
  const auto again = std::chrono::duration_cast<api::duration>(period);
  if (step.what == kind::none) return done(t, again);
  // A node that has reported since the provider was asked stays.
  api::json::object options{
      {"preconditions", {{"uid", node->uid()}, {"resourceVersion", std::to_string(node->revision())}}}};
  auto write = step.what == kind::remove ? apiserver::remove(who, nodes_path, t.key, std::move(options))
                                         : apiserver::merge_patch(who, nodes_path, t.key, step.patch,
                                                                  step.what == kind::patch_status ? "status" : "");
  call(write, [=, this, what = step.what](const apiserver::reply& r) {
    if (!r.ok()) return retry(t, r.code == 404 || r.code == 409 ? "" : r.message());
    if (what == kind::remove) {
      record(*node, false, "DeletingNode",
             fmt::format("Deleting node {} because it does not exist in the cloud provider", node->name()));
      return done(t);
    }
    if (what == kind::patch && rules::has_taint(*node, rules::uninitialized_taint))
      record(*node, false, "Synced", "Node synced successfully");
    if (what == kind::patch) return done(t, again);
    auto rest = instance;
    rest.erase("addresses");
    apply_instance(t, r.object, rest);
  });
}

void controller_state::sync_routes(const task& t) {
  ask(rules::operation::list_routes, {}, [this, t](const rules::answer& a) {
    if (!a.ok()) return retry(t, a.error);
    auto steps = rules::plan_routes(nodes, *api::array_at(a.body, {"items"}), config.cluster_cidr);
    std::erase_if(steps, [this](auto& step) {
      return step.operation.empty() && !rules::network_patch(*nodes.find({"", step.node}), true, env->now());
    });
    std::ranges::reverse(steps);
    next_route(t, std::make_shared<std::vector<rules::route_step>>(std::move(steps)), {});
  });
}

/// A route that cannot be made does not keep the others waiting.
void controller_state::next_route(const task& t, const std::shared_ptr<std::vector<rules::route_step>>& steps,
                                  const std::string& failure) {
  if (steps->empty()) return failure.empty() ? done(t, facts.value().resync) : retry(t, failure);
  if (self->clock().now() < paused_until) return retry(t, failure);
  const auto step = std::move(steps->back());
  steps->pop_back();
  auto report = [=, this](const rules::answer& a) {
    const auto failed = a.ok() ? failure : a.error;
    auto node = nodes.find({"", step.node});
    if (node && !a.ok())
      record(*node, true, "FailedToCreateRoute",
             fmt::format("Could not create route {} for node {}: {}", api::string_at(step.request, {"destination"}),
                         step.node, a.error));
    auto patch = node ? rules::network_patch(*node, a.ok(), env->now()) : std::nullopt;
    if (!patch) return next_route(t, steps, failed);
    call(apiserver::strategic_patch(who, nodes_path, node->key(), *patch, "status"),
         [=, this](const apiserver::reply& r) { next_route(t, steps, r.ok() ? failed : std::string(r.message())); });
  };
  step.operation.empty() ? report({}) : ask(step.operation, step.request, report);
}

} // namespace troupe::actors::cloud
