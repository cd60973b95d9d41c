#include "actors/apiserver/handlers/computed.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/component_status.hpp"
#include "policies/apiserver/pipeline/paging.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::actors::apiserver {

namespace {

bool of_nodes(const operation& op) { return op.type->gvk.kind == "NodeMetrics"; }

/// Returns the node that reports the metrics of a node or a running pod.
std::string_view node_of(const operation& op, const api::object& o) {
  if (of_nodes(op)) return o.name();
  const corev1::pod pod(o);
  return pod.status().phase() == "Running" ? pod.spec().node_name() : std::string_view();
}

/// Returns the metrics of one object with its labels, or null if there are none.
object_handle measured_object(const operation& op, const api::object& o, const metrics::figures& all) {
  auto node = all.find(node_of(op, o));
  if (node == all.end()) return {};
  const api::json::object* found = &node->second->node;
  if (!of_nodes(op)) {
    auto pod = node->second->pods.find(fmt::format("{}/{}", o.ns(), o.name()));
    found = pod == node->second->pods.end() ? nullptr : &pod->second;
  }
  if (!found || found->empty()) return {};
  auto body = *found;
  body["apiVersion"] = op.type->gvk.api_version(); // Kubelets report v1beta1, which has the same fields as v1.
  if (!o.labels().empty()) api::set_at(body, {"metadata", "labels"}, o.labels());
  return api::object::make(std::move(body));
}

} // namespace

/// Serves metrics.k8s.io. The cache selects the pods or nodes, and their kubelets supply the usage.
task<> computed_resources::read_metrics(operation_ptr op) {
  const auto& c = *op->what;
  const auto filter = policies::pipeline::list_filter::parse(*op->type, c.query);
  if (!filter) co_return op->fail(filter.error());
  const auto& cache = caches_[op->type->resource.resource];
  if (!cache) co_return op->fail(api::service_unavailable("the cache is not ready"));
  const watch_cache::list_query wanted{{op->ns(), c.name}, 0, 0};
  const auto found = co_await caches_.list(cache, wanted);
  std::vector<object_handle> selected;
  std::set<std::string> nodes;
  for (const auto& object : found->items) {
    if (!filter->matches(*op->type, *object)) continue;
    selected.push_back(object);
    if (const auto node = node_of(*op, *object); !node.empty()) nodes.emplace(node);
  }
  if (selected.empty() && c.what == verb::get)
    co_return op->fail(api::not_found({"", op->type->resource.resource}, c.name));
  if (!metrics_)
    co_return op->fail(api::service_unavailable(
        "no host runs the metrics component; see 'troupe component list', or install metrics-server if the cluster "
        "runs with --disable metrics"));
  const auto names = share(std::vector<std::string>(nodes.begin(), nodes.end()));
  const auto usage = co_await metrics::client(env_.core(), metrics_, env_.config().read_timeout).usage(names);
  reply result;
  for (const auto& object : selected)
    if (auto item = measured_object(*op, *object, *usage)) result.items.push_back(std::move(item));
  if (c.what == verb::list) co_return op->finish(std::move(result));
  if (!result.items.empty()) co_return op->finish(succeeded(result.items.front()));
  if (of_nodes(*op)) co_return op->fail(api::not_found({c.group, "nodemetrics"}, c.name));
  op->fail(api::not_found({c.group, "podmetrics"}, c.ns + "/" + c.name));
}

task<> computed_resources::component_status(operation_ptr op) {
  const api::group_resource leases{"coordination.k8s.io", "leases"};
  const watch_cache::list_query in_kube_system{{"kube-system", ""}};
  const auto held = co_await caches_.try_list(leases, in_kube_system);
  auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
  if (!filter) co_return op->fail(filter.error());
  std::optional<api::object_table> read;
  if (held) {
    auto& table = read.emplace();
    for (const auto& each : held->items)
      table.put(each.pointer());
  }
  reply all;
  for (auto& each : policies::cluster::component_statuses(read, env_.now())) {
    if (each->name() == op->what->name) co_return op->finish(succeeded(each));
    if (filter->matches(*op->type, *each)) all.items.emplace_back(each);
  }
  op->what->name.empty() ? op->finish(std::move(all)) : op->fail(api::not_found(op->type->resource, op->what->name));
}

} // namespace troupe::actors::apiserver
