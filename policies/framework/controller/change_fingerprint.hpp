#pragma once
#include "policies/api/json.hpp"
#include <cstdint>

namespace troupe::policies::controllers {

/// Hashes the values that `after` sets and the members that it removes, without versions and transition times. Two
/// consecutive writes with the same result therefore undo the same change, whatever else another client has written.
/// Returns zero if nothing differs.
[[nodiscard]] std::uint64_t change_fingerprint(const api::json::object& before, const api::json::object& after,
                                               std::string_view ignored_member = {});

} // namespace troupe::policies::controllers
