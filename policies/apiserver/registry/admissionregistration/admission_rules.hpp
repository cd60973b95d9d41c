#pragma once
#include "policies/apiserver/validation/report.hpp"
#include "policies/apiserver/webhooks/expression.hpp"

/// What webhooks, admission policies and their bindings say alike about the requests that they want.
namespace troupe::policies::kinds {

/// `match` has the selectors, `matchPolicy`, and lists of rules.
void set_match_defaults(api::json::object& match);
void set_rule_defaults(api::json::object& match, std::string_view rules);
void check_match(validation::report& out, const validation::field_path& at, const api::json::object& match);
void check_admission_rule(validation::report& out, const validation::field_path& at, const api::json::object& rule);

void check_expression(validation::report& out, const validation::field_path& at, const webhooks::expression& one,
                      std::string_view if_missing = {});
void check_match_conditions(validation::report& out, const validation::field_path& at,
                            const api::json::array* conditions, std::span<const cel::variable> variables);

} // namespace troupe::policies::kinds
