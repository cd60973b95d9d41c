#pragma once
#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/text/error.hpp"

/// The objects that a binding gives to its policy as `params`.
namespace troupe::policies::admission_policy {

/// Where they are to be found.
struct parameter_query {
  const schema::descriptor* type = nullptr; ///< null: the policy runs once, without any
  std::string ns, name;                     ///< empty: all
};
/// For a request in the namespace `ns`. The error says what is wrong with the binding.
[[nodiscard]] error_or<parameter_query> parameter_query_of(const bound_policy& bound, const schema::registry& types,
                                                           std::string_view ns);

[[nodiscard]] error_or<std::vector<api::object_ptr>> choose_parameters(const bound_policy& bound,
                                                                       std::vector<api::object_ptr> found);

/// Messages can show parameters to who writes a policy or a binding, so that takes the right to read them: this one,
/// without its user. `bound_to` is the policy that a binding names, if it exists. Empty: none is needed.
[[nodiscard]] std::optional<authorization::attributes>
right_to_refer(const json::object& written, const api::object* bound_to, const schema::registry& types);

} // namespace troupe::policies::admission_policy
