#include "actors/apiserver/handlers/write.hpp"
#include "policies/apiserver/pod_security/existing.hpp"

/// What a stricter pod security level of a namespace means for the pods that are there.
namespace troupe::actors::apiserver {

/// Before the labels of a namespace are written: warns about pods in it that would be refused from then on.
void warn_of_pods(worker_state& w, const write_ptr& x) {
  namespace security = policies::pod_security;
  if (!x->current) return proceed(w, x);
  auto* labels = api::object_at(*x->body, {"metadata", "labels"});
  auto enforced = security::newly_enforced(x->current->labels(), labels ? *labels : api::json::object());
  if (!enforced) return proceed(w, x);
  // The labels count also where nobody can tell what they mean for the pods.
  auto unknown = [=, &w] {
    x->op->notes.warnings.emplace_back("failed to list pods while checking new PodSecurity enforce level");
    proceed(w, x);
  };
  auto& cache = w.caches["pods"];
  if (!cache) return unknown();
  watch_cache::list_query all{{std::string(x->current->name()), ""}};
  w.self->request(cache, w.context->read_timeout, list_atom::value, share(std::move(all)))
      .then(
          [=, &w](const shared<watch_cache::list_result>& found) {
            std::vector<api::object_ptr> pods(found->items.begin(), found->items.end());
            for (auto& text : security::warn_of_existing(x->current->name(), *enforced, pods))
              x->op->notes.warnings.push_back(std::move(text));
            proceed(w, x);
          },
          [=](caf::error&) { unknown(); });
}

} // namespace troupe::actors::apiserver
