#include "policies/apiserver/component_status.hpp"
#include "actors/apiserver/registry.hpp"
#include "policies/apiserver/pipeline/paging.hpp"

namespace troupe::actors::apiserver {

void resource_registry::component_status(const operation_ptr& op) {
  static const api::group_resource leases{"coordination.k8s.io", "leases"};
  caches_.try_list(leases, {{"kube-system", ""}}, [this, op](const watch_cache::list_result* held) {
    auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
    if (!filter) return op->fail(filter.error());
    std::optional<api::object_table> read;
    if (held) read.emplace();
    for (auto& each : held ? held->items : std::vector<object_handle>())
      read->put(each.pointer());
    reply all;
    for (auto& each : policies::cluster::component_statuses(read, env_.now())) {
      if (each->name() == op->what->name) return op->finish(succeeded(each));
      if (filter->matches(*op->type, *each)) all.items.emplace_back(each);
    }
    op->what->name.empty() ? op->finish(std::move(all)) : op->fail(api::not_found(op->type->resource, op->what->name));
  });
}

} // namespace troupe::actors::apiserver
