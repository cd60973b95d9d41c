#include "actors/apiserver/registry.hpp"
#include "policies/apiserver/strategy/deletion.hpp"
#include "policies/apiserver/strategy/eviction.hpp"
#include "policies/apiserver/validation/options.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

namespace strategy = policies::strategy;

const api::group_resource pod_type{"", "pods"}, budget_type{"policy", "poddisruptionbudgets"};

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

} // namespace

void resource_registry::remove_evicted(const operation_ptr& op, const api::json::object& options) {
  // The deletion is an operation of its own; this one keeps its place in the order of the pod meanwhile.
  auto gone = std::make_shared<call>(*op->what);
  gone->what = verb::remove;
  gone->subresource.clear();
  gone->object = {};
  gone->body = api::json::serialize(options);
  gone->content_type = "application/json";
  auto deletion = std::make_shared<operation>();
  deletion->what = shared<call>{std::move(gone)};
  deletion->type = type_of(env_.config(), "", "v1", "pods");
  deletion->evicts = true;
  deletion->begun = op->begun;
  operations_.track(*deletion);
  deletion->done = [op](reply r) { op->finish(r.ok() ? created() : std::move(r)); };
  remove(deletion);
}

void resource_registry::evict_pod(const operation_ptr& op, const object_handle& pod, const api::json::object& options,
                                  const std::vector<api::object_ptr>& budgets) {
  if (auto ok = check_preconditions(*pod, options); !ok) return op->fail(ok.error());
  auto plan = strategy::plan_eviction(*pod, budgets, env_.now());
  if (!plan) return op->fail(plan.error());
  if (op->dry_run) return op->finish(created());
  if (!plan->pod) return remove_evicted(op, options);
  if (plan->budget) {
    auto budget = api::object::make(std::move(*plan->budget));
    op->also.push_back({budget_type, budget->key(), budget->revision(), budget->body()});
  }
  auto marked = std::make_shared<api::json::object>(std::move(*plan->pod));
  commits_.commit(op, {pod->key(), pod->revision(), std::move(marked), pod}, [=, this](std::int64_t revision) {
    auto next = options;
    // This request added the mark, so the precondition now refers to the marked revision.
    if (!api::string_at(next, {"preconditions", "resourceVersion"}).empty())
      api::set_at(next, {"preconditions", "resourceVersion"}, api::json::value(std::to_string(revision)));
    remove_evicted(op, next);
  });
}

task<> resource_registry::evict(operation_ptr op) {
  auto eviction = decode_body(env_.config(), *op);
  if (!eviction) co_return op->fail(eviction.error());
  if (auto ok = policies::validation::validate_eviction(*eviction, op->what->name); !ok) co_return op->fail(ok.error());
  api::json::object options;
  if (auto* given = api::object_at(*eviction, {"deleteOptions"})) options = *given;
  if (auto ok = policies::validation::validate_delete_options(options); !ok) co_return op->fail(ok.error());
  if (auto* dry = api::array_at(options, {"dryRun"}); dry && !dry->empty()) op->dry_run = true;
  watch_cache::list_query in_namespace;
  in_namespace.where.ns = op->what->ns;
  const auto& budget_cache = caches_.require(budget_type.text());
  const auto budgets = co_await caches_.list(budget_cache, in_namespace);
  const auto& pod_cache = caches_.require("pods");
  const auto pod = co_await caches_.get(pod_cache, op->what->ns, op->what->name);
  if (!pod) co_return op->fail(api::not_found(pod_type, op->what->name));
  writes_.admit_posted(op, std::move(*eviction), pod, [=, this](const api::json::object&) {
    evict_pod(op, pod, options, {budgets->items.begin(), budgets->items.end()});
  });
}

} // namespace troupe::actors::apiserver
