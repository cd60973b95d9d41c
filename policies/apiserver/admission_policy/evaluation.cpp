#include "policies/apiserver/admission_policy/evaluation.hpp"

namespace troupe::policies::admission_policy {

webhooks::verdict evaluate(const evaluation& asked) {
  return asked.bound.rules->compiled.mutations.empty() ? validate(asked) : mutate(asked);
}

webhooks::request_scope scope_of(const evaluation& asked, const json::value& request, const json::value& home,
                                 const json::value& parameter) {
  std::vector<cel::binding> more{{"namespaceObject", &home}, {"params", &parameter}};
  for (auto& [name, variable] : asked.bound.rules->compiled.variables)
    if (variable.program) more.push_back({name, nullptr, &*variable.program});
  return {request, asked.review, std::move(more)};
}

} // namespace troupe::policies::admission_policy
