#pragma once
#include "policies/api/object_table.hpp"
#include "policies/apiserver/interface/type_check.hpp"
#include "policies/apiserver/webhooks/match_conditions.hpp"
#include "policies/apiserver/webhooks/request_match.hpp"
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

} // namespace troupe::policies::admission_policy
