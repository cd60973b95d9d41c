#pragma once
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::custom_resources {

/// What holds for every state of a CustomResourceDefinition.
void check_definition(validation::report& out, const api::json::object& body);
/// What may change in one.
void check_definition_update(validation::report& out, const api::json::object& body, const api::json::object& old);
/// The same for its status.
void check_definition_status(validation::report& out, const api::json::object& body, const api::json::object& old);

} // namespace troupe::policies::custom_resources
