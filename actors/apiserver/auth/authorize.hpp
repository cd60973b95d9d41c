#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "policies/apiserver/authorization/authorizer.hpp"
#include <string_view>

namespace troupe::actors::apiserver {

/// What the chain of authorizers is asked about a call.
[[nodiscard]] policies::authorization::attributes attributes_of(const call& c, std::string_view verb);
/// The same for a call of a component of the cluster, which has no HTTP method.
[[nodiscard]] policies::authorization::attributes attributes_of(const call& c);
/// 403 unless the chain allows it.
[[nodiscard]] api::result<void> authorize(const policies::authorization::attributes& wanted,
                                          const policies::authorization::authorization_view& rights);

} // namespace troupe::actors::apiserver
