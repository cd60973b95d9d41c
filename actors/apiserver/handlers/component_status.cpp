#include "policies/apiserver/component_status.hpp"
#include "actors/apiserver/handlers/verbs.hpp"
#include "policies/apiserver/pipeline/paging.hpp"

namespace troupe::actors::apiserver {

void verbs::component_status(worker_state& w, const operation_ptr& op) {
  static const api::group_resource leases{"coordination.k8s.io", "leases"};
  auto conclude = [&w, op](const std::vector<object_handle>* held) {
    auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
    if (!filter) return w.fail(op, filter.error());
    std::optional<api::object_table> read;
    if (held) read.emplace();
    for (auto& each : held ? *held : std::vector<object_handle>())
      read->put(each.pointer());
    reply all;
    for (auto& each : policies::cluster::component_statuses(read, w.context->env->now())) {
      if (each->name() == op->what->name) return w.finish(op, succeeded(each));
      if (filter->matches(*op->type, *each)) all.items.emplace_back(each);
    }
    op->what->name.empty() ? w.finish(op, std::move(all))
                           : w.fail(op, api::not_found(op->type->resource, op->what->name));
  };
  w.follower.when_there(leases, [=, &w] {
    auto& cache = w.caches[leases.text()];
    if (!cache) return conclude(nullptr);
    w.self
        ->request(cache, w.context->read_timeout, list_atom::value, share(watch_cache::list_query{{"kube-system", ""}}))
        .then([=](const shared<watch_cache::list_result>& found) { conclude(&found->items); },
              [=](caf::error&) { conclude(nullptr); });
  });
}

} // namespace troupe::actors::apiserver
