#include "actors/apiserver/handlers/commit.hpp"
#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/strategy/deletion.hpp"
#include "policies/apiserver/strategy/eviction.hpp"
#include "policies/apiserver/validation/options.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include <fmt/format.h>

/// Eviction: one transaction takes a disruption of the budget and marks the pod; then the pod is deleted.
namespace troupe::actors::apiserver {

namespace {

namespace strategy = policies::strategy;

const api::group_resource pod_type{"", "pods"}, budget_type{"policy", "poddisruptionbudgets"};

reply evicted() {
  return succeeded(api::object::make({{"kind", "Status"}, {"apiVersion", "v1"}, {"metadata", api::json::object{}},
                                      {"status", "Success"}, {"code", 201}}),
                   201);
}

/// The texts differ from those of a deletion (registry/core/pod, EvictionREST).
api::result<void> check_preconditions(const api::object& pod, const api::json::object& options) {
  auto uid = api::string_at(options, {"preconditions", "uid"});
  if (!uid.empty() && uid != pod.uid())
    return api::failure(
        api::conflict(pod_type, pod.name(),
                      fmt::format("the UID in the precondition ({}) does not match the UID in record ({}). "
                                  "The object might have been deleted and then recreated",
                                  uid, pod.uid())));
  auto revision = api::string_at(options, {"preconditions", "resourceVersion"});
  auto current = api::string_at(pod.metadata(), {"resourceVersion"});
  if (!revision.empty() && revision != current)
    return api::failure(api::conflict(pod_type, pod.name(),
                                      fmt::format("the ResourceVersion in the precondition ({}) does not match the "
                                                  "ResourceVersion in record ({}). The object might have been modified",
                                                  revision, current)));
  return {};
}

void remove_evicted(worker_state& w, const operation_ptr& op, api::json::object options) {
  // The deletion is an operation of its own; this one keeps its place in the order of the pod meanwhile.
  auto gone = std::make_shared<call>(*op->what);
  gone->what = verb::remove;
  gone->subresource.clear();
  gone->object = {};
  gone->body = api::json::serialize(options);
  gone->content_type = "application/json";
  auto deletion = std::make_shared<operation>();
  deletion->what = shared<call>{std::move(gone)};
  deletion->type = type_of(*w.context, "", "v1", "pods");
  deletion->evicts = true;
  ++w.in_progress;
  deletion->done = [=, &w](reply r) { w.finish(op, r.ok() ? evicted() : std::move(r)); };
  verbs::remove(w, deletion);
}

void evict_pod(worker_state& w, const operation_ptr& op, const object_handle& pod, const api::json::object& options,
               const std::vector<api::object_ptr>& budgets) {
  if (auto ok = check_preconditions(*pod, options); !ok) return w.fail(op, ok.error());
  auto plan = strategy::plan_eviction(*pod, budgets, w.context->env->now());
  if (!plan) return w.fail(op, plan.error());
  if (op->dry_run) return w.finish(op, evicted());
  if (!plan->pod) return remove_evicted(w, op, options);
  if (plan->budget) {
    auto budget = api::object::make(std::move(*plan->budget));
    op->also.push_back({budget_type, budget->key(), budget->revision(), budget->body()});
  }
  auto marked = std::make_shared<api::json::object>(std::move(*plan->pod));
  commit(w, op, {pod->key(), pod->revision(), std::move(marked), pod}, [=, &w](std::int64_t revision) {
    auto next = options;
    // The mark was this request's own doing: the condition goes on from there.
    if (!api::string_at(next, {"preconditions", "resourceVersion"}).empty())
      api::set_at(next, {"preconditions", "resourceVersion"}, api::json::value(std::to_string(revision)));
    remove_evicted(w, op, std::move(next));
  });
}

} // namespace

void verbs::evict(worker_state& w, const operation_ptr& op) {
  auto eviction = decode_body(*w.context, op);
  if (!eviction) return w.fail(op, eviction.error());
  if (auto ok = policies::validation::validate_eviction(*eviction, op->what->name); !ok) return w.fail(op, ok.error());
  auto options = std::make_shared<api::json::object>();
  if (auto* given = api::object_at(*eviction, {"deleteOptions"})) *options = *given;
  if (auto ok = policies::validation::validate_delete_options(*options); !ok) return w.fail(op, ok.error());
  if (auto* dry = api::array_at(*options, {"dryRun"}); dry && !dry->empty()) op->dry_run = true;
  auto& budgets = w.caches[budget_type.text()];
  if (!budgets) return w.fail(op, api::service_unavailable("the cache of poddisruptionbudgets is not ready"));
  auto body = std::make_shared<api::json::object>(std::move(*eviction));
  w.self
      ->request(budgets, w.context->read_timeout, list_atom::value,
                share(watch_cache::list_query{{op->what->ns, ""}, -1}))
      .then(
          [=, &w](const shared<watch_cache::list_result>& found) {
            w.fetch(op, pod_type, {op->what->ns, op->what->name}, -1, [=, &w](const object_handle& pod) {
              if (!pod) return w.fail(op, api::not_found(pod_type, op->what->name));
              admit_posted(w, op, std::move(*body), pod, [=, &w](const api::json::object&) {
                evict_pod(w, op, pod, *options, {found->items.begin(), found->items.end()});
              });
            });
          },
          [=, &w](caf::error& e) { w.fail(op, e); });
}

} // namespace troupe::actors::apiserver
