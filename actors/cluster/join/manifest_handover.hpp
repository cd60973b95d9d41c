#pragma once
#include "actors/cluster/join/context.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::join {

/// Ensures that another API server has the manifests of `node`. Returns a warning for the user if that node does not
/// respond, or else an empty string. Fails if its files cannot be copied.
task<error_or<std::string>> hand_over_manifests(const registrar_context& context, const registry& all,
                                                std::uint64_t node);

} // namespace troupe::actors::join
