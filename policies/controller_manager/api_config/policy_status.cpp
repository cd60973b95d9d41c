#include "policies/controller_manager/api_config/policy_status.hpp"
#include "policies/apiserver/interface/type_check.hpp"

namespace troupe::policies::controllers {

plan plan_policy_status(const api::object_ptr& policy, const schema::registry& types) {
  plan out;
  if (!policy || api::int_at(policy->status(), {"observedGeneration"}) >= policy->generation()) return out;
  if (!types.complete()) {
    out.look_again_after(std::chrono::seconds(1));
    return out;
  }
  auto body = editable(*policy);
  api::set_at(body, {"status", "observedGeneration"}, policy->generation());
  api::set_at(body, {"status", "typeChecking"}, admission_policy::check_types(policy->spec(), types));
  out.then(update(admission_policy::validating_type, std::move(body), "status"));
  return out;
}

} // namespace troupe::policies::controllers
