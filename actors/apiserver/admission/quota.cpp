#include "actors/apiserver/handlers/write.hpp"

/// Resource quotas. Writes of a namespace that has quotas pass a worker one after another, each charged by the
/// transaction that writes it; workers that collide decide again.
namespace troupe::actors::apiserver {

void charge_quota(worker_state& w, const write_ptr& x) {
  auto& op = x->op;
  auto& ns = op->what->ns;
  const bool removes = x->outcome == policies::pipeline::update_outcome::remove;
  const bool exempt = op->sub && op->sub->name != "resize";
  if (removes || !op->type->namespaced || exempt || w.view.list(quota_type, ns).empty()) return proceed(w, x);
  if (!op->holds_quota) {
    op->done = [&w, ns, done = std::move(op->done)](reply r) {
      done(std::move(r));
      w.charging.end(ns, [](auto& next) { next(); });
    };
    auto mine = [&w, x] {
      x->op->holds_quota = true;
      charge_quota(w, x);
    };
    return w.charging.add(ns, mine, [](auto& next) { next(); });
  }
  auto charges = policies::pipeline::charge(x->context, *x->body, x->current.pointer().get());
  if (!charges) return w.fail(op, charges.error());
  for (auto& one : *charges)
    op->also.push_back({quota_type, one.quota->key(), one.quota->revision(), std::move(one.charged)});
  proceed(w, x);
}

} // namespace troupe::actors::apiserver
