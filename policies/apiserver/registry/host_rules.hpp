#pragma once
#include "policies/apiserver/registry/kind.hpp"

namespace troupe::policies::kinds {

/// A valid name of a time zone that the host does not have, in a CronJob.
void check_time_zone(const host_questions& host, const api::json::object& body, api::field_errors& errors);
/// Why nobody could serve TLS with a Secret; empty if somebody could, or if it is for something else.
[[nodiscard]] std::string unusable_key_pair(const host_questions& host, const api::json::object& body);

} // namespace troupe::policies::kinds
