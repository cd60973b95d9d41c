#include "actors/apiserver/admission/admitters.hpp"
#include "actors/framework/informer/apply.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

const policies::schema::descriptor* admitter::wanted_version(const policies::webhooks::subject& of,
                                                             const policies::schema::registry& types) const {
  if (!is_static) return hook ? hook->wanted_version(of, types) : policy->wanted_version(of, types);
  if (hook) return hook->match().wanted_version(of, types);
  return policy->match.wanted_version(of, types) ? policy->rules->match.wanted_version(of, types) : nullptr;
}

bool admitter::selects(const policies::webhooks::subject& of, const api::object* object, const api::object* old,
                       const api::object* home) const {
  return hook ? hook->selects(of, object, old, home) : policy->selects(of, object, old, home);
}

bool admitter::reinvoked() const {
  return api::string_at(hook ? hook->declared() : policy->rules->spec, {"reinvocationPolicy"}) == "IfNeeded";
}

/// Policies, their bindings and webhooks: first the mutating ones.
const std::vector<api::group_resource>& admitter_view::types() {
  namespace policy = policies::admission_policy;
  static const std::vector<api::group_resource> all{
      policy::mutating_type,   policy::mutating_bindings_type,   policies::webhooks::mutating_type,
      policy::validating_type, policy::validating_bindings_type, policies::webhooks::validating_type};
  return all;
}

void admitter_view::add_static(const std::vector<api::object_ptr>& manifests) {
  std::map<std::string, api::object_table> by_kind;
  for (const auto& object : manifests)
    by_kind[std::string(object->kind())].put(object);
  const auto add = [&](std::vector<admitter>& all, const std::string& phase) {
    for (auto& each : policies::admission_policy::bind_policies(by_kind[phase + "AdmissionPolicy"],
                                                                by_kind[phase + "AdmissionPolicyBinding"]))
      all.push_back({nullptr, each, true});
    for (auto& each : policies::webhooks::webhooks_of(by_kind[phase + "WebhookConfiguration"]))
      all.push_back({each, nullptr, true});
  };
  add(mutating, "Mutating");
  add(validating, "Validating");
}

void admitter_view::apply(const informer::update& update) {
  informer::apply(brought[update.type], update);
  const bool mutates = update.type.resource.starts_with("mutating");
  auto table = [&](std::size_t place) {
    const auto found = brought.find(types()[place + (mutates ? 0 : types().size() / 2)]);
    return found == brought.end() ? api::object_table() : found->second;
  };
  auto& all = mutates ? mutating : validating;
  std::vector<policies::admission_policy::bound_policy_ptr> before;
  for (auto& each : all)
    if (each.policy) before.push_back(each.policy);
  std::erase_if(all, [](const admitter& each) { return !each.is_static; });
  for (auto& each : policies::admission_policy::bind_policies(table(0), table(1), before))
    all.push_back({nullptr, each});
  for (auto& each : policies::webhooks::webhooks_of(table(2)))
    all.push_back({each, nullptr});
  std::stable_partition(all.begin(), all.end(), [](const admitter& each) { return !each.hook; });
}

} // namespace troupe::actors::apiserver
