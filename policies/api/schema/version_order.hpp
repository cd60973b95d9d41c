#pragma once
#include "policies/api/schema/registry.hpp"
#include <span>
#include <vector>

namespace troupe::policies::schema {

/// Whether clients prefer version `a` to `b`: v2 before v1, stable before beta before alpha, other names last.
[[nodiscard]] bool is_preferred(std::string_view a, std::string_view b) noexcept;

/// The served group versions, group after group: the built-in groups as they are given, then the others by priority
/// and name.
[[nodiscard]] std::vector<registry::group_version> in_discovery_order(std::span<const descriptor> types,
                                                                      std::span<const remote_group> remote);

} // namespace troupe::policies::schema
