#include "policies/controller_manager/api_config/policy_status.hpp"
#include "policies/api/editors/admissionregistration_v1.hpp"
#include "policies/apiserver/interface/type_check.hpp"

namespace troupe::policies::controllers {

plan plan_policy_status(const api::object_ptr& policy, const schema::registry& types) {
  plan out;
  if (!policy) return out;
  if (admissionregistrationv1::validating_admission_policy(*policy).status().observed_generation() >=
      policy->generation())
    return out;
  if (!types.complete()) {
    out.look_again_after(std::chrono::seconds(1));
    return out;
  }
  auto body = editable(*policy);
  admissionregistrationv1::validating_admission_policy_editor(body)
      .status()
      .set_observed_generation(policy->generation())
      .set_type_checking(admission_policy::check_types(policy->spec(), types));
  out.then(update(validating_policies_type, std::move(body), "status"));
  return out;
}

} // namespace troupe::policies::controllers
