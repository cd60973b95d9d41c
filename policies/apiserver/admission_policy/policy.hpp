#pragma once
#include "policies/api/object_table.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/apiserver/interface/type_check.hpp"
#include "policies/apiserver/webhooks/expression.hpp"
#include "policies/apiserver/webhooks/webhook.hpp"
#include "policies/text/error.hpp"
#include <memory>

/// ValidatingAdmissionPolicies and MutatingAdmissionPolicies: admission by expressions, without a server.
namespace troupe::policies::admission_policy {

namespace json = api::json;
using webhooks::expression;

/// Whether objects of the type are policies or their bindings.
[[nodiscard]] bool is_own_type(const api::group_resource& type) noexcept;

/// The expressions of a spec, each list in the order of its entries.
struct expressions {
  /// Without types, objects and parameters may have any fields.
  explicit expressions(const json::object& spec, const cel::type_ptr& object = cel::dyn_type(),
                       const cel::type_ptr& parameters = cel::dyn_type());

  std::vector<cel::variable> of_conditions;
  std::vector<std::pair<std::string, expression>> variables; ///< with the names that expressions use
  std::vector<expression> validations, messages;             ///< a message without a source is none
  std::vector<expression> annotations, mutations;
};

/// A policy of either kind, compiled.
struct policy {
  explicit policy(api::object_ptr stored);
  [[nodiscard]] bool fails_open() const noexcept { return api::string_at(spec, {"failurePolicy"}) == "Ignore"; }

  api::object_ptr object;
  const json::object& spec;
  expressions compiled;
  webhooks::match_conditions conditions;
  webhooks::request_match match;
};
using policy_ptr = std::shared_ptr<const policy>;

/// A policy with one of its bindings; only so it has an effect.
struct bound_policy {
  bound_policy(policy_ptr what, api::object_ptr by);

  /// As those of `request_match`, for both together.
  [[nodiscard]] const schema::descriptor* wanted_version(const webhooks::subject& of,
                                                         const schema::registry& types) const;
  [[nodiscard]] bool selects(const webhooks::subject& of, const api::object* object, const api::object* old,
                             const api::object* home) const;

  policy_ptr rules;
  api::object_ptr binding;
  webhooks::request_match match;
};
using bound_policy_ptr = std::shared_ptr<const bound_policy>;

/// By the names of policies, then of bindings. Policies that `before` has are not compiled again.
[[nodiscard]] std::vector<bound_policy_ptr> bind_policies(const api::object_table& policies,
                                                          const api::object_table& bindings,
                                                          const std::vector<bound_policy_ptr>& before = {});

// The objects that a binding gives to its policy as `params`.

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
