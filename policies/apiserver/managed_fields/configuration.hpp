#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/managed_fields/track.hpp"

namespace troupe::policies::managed_fields {

/// The object, in its stored version and with its owners, after `by` has applied a configuration of the served version.
/// `live` is the stored object, null for a new one. 409 with causes where others own what would change, unless by
/// `force`; other failures are in Kubernetes' words, too.
[[nodiscard]] api::result<json::object> apply_configuration(const author& by, const schema::descriptor& type,
                                                            const json::object* live, const json::value& config,
                                                            bool force, conversion_cache* conversions = nullptr);

} // namespace troupe::policies::managed_fields
