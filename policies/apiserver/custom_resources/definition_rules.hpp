#pragma once
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::custom_resources {

/// What holds for every state of a CustomResourceDefinition.
void check_definition(validation::report& out, const api::json::object& body);
/// What may change in one.
void check_definition_update(validation::report& out, const api::json::object& body, const api::json::object& old);
/// The same for its status.
void check_definition_status(validation::report& out, const api::json::object& body, const api::json::object& old);

/// Reports the parts of a schema that are not structural or not supported.
void check_structure(validation::report& out, const validation::field_path& at, const structural& root);

/// Validates the CEL rules and the defaults of a structural schema. The rules must be compiled already.
void check_rules_and_defaults(validation::report& out, const validation::field_path& at, const structural& root);

} // namespace troupe::policies::custom_resources
