#pragma once
#include "policies/apiserver/custom_resources/structural.hpp"

namespace troupe::policies::custom_resources {

/// Compiles the rules of `x-kubernetes-validations` at all levels, each for the type that the schema has there. What
/// is wrong with one is kept in its place.
void compile_rules(structural& root);

/// How many values of this schema fit into one request.
[[nodiscard]] std::uint64_t most_in_a_request(const structural& of);

} // namespace troupe::policies::custom_resources
