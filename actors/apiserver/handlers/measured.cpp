#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/pipeline/paging.hpp"
#include <fmt/format.h>
#include <set>

/// Get and list of metrics.k8s.io: which pods and nodes there are says the cache, what they use say their kubelets.
namespace troupe::actors::apiserver {

namespace {

using items = std::vector<object_handle>;

bool of_nodes(const operation& op) { return op.type->gvk.kind == "NodeMetrics"; }

/// Where a node or the node of a pod is; a pod has figures while it runs.
std::string_view node_of(const operation& op, const api::object& o) {
  if (of_nodes(op)) return o.name();
  return api::string_at(o.status(), {"phase"}) == "Running" ? api::string_at(o.spec(), {"nodeName"})
                                                            : std::string_view();
}

/// The figures of one object, with its labels; null where there are none.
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
  if (!o.labels().empty()) api::set_at(body, {"metadata", "labels"}, o.labels());
  return api::object::make(std::move(body));
}

void ask_nodes(worker_state& w, const operation_ptr& op, items chosen) {
  if (!w.measures) return w.fail(op, api::service_unavailable("node metrics are not available yet"));
  std::set<std::string> nodes;
  for (auto& o : chosen)
    if (auto node = node_of(*op, *o); !node.empty()) nodes.emplace(node);
  w.self
      ->request(w.measures, w.context->read_timeout, read_atom::value,
                share(std::vector<std::string>(nodes.begin(), nodes.end())))
      .then(
          [=, &w](const shared<metrics::figures>& all) {
            reply r;
            for (auto& o : chosen)
              if (auto item = measured_object(*op, *o, *all)) r.items.push_back(std::move(item));
            if (op->what->what == verb::list) return w.finish(op, std::move(r));
            if (!r.items.empty()) return w.finish(op, succeeded(r.items.front()));
            auto& c = *op->what;
            auto name = of_nodes(*op) ? c.name : c.ns + "/" + c.name;
            w.fail(op, api::not_found({c.group, of_nodes(*op) ? "nodemetrics" : "podmetrics"}, name));
          },
          [=, &w](caf::error& e) { w.fail(op, e); });
}

} // namespace

void verbs::measured(worker_state& w, const operation_ptr& op) {
  auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
  if (!filter) return w.fail(op, filter.error());
  auto& cache = w.caches[op->type->resource.resource];
  if (!cache) return w.fail(op, api::service_unavailable("the cache is not ready"));
  const watch_cache::scope where{op->type->namespaced ? op->what->ns : "", op->what->name};
  w.self->request(cache, w.context->read_timeout, list_atom::value, share(watch_cache::list_query{where, 0, 0}))
      .then(
          [=, &w, filter = std::move(*filter)](const shared<watch_cache::list_result>& found) {
            items chosen;
            for (auto& o : found->items)
              if (filter.matches(*op->type, *o)) chosen.push_back(o);
            if (chosen.empty() && op->what->what == verb::get)
              return w.fail(op, api::not_found({"", op->type->resource.resource}, op->what->name));
            ask_nodes(w, op, std::move(chosen));
          },
          [=, &w](caf::error& e) { w.fail(op, e); });
}

} // namespace troupe::actors::apiserver
