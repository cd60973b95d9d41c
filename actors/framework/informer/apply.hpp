#pragma once
#include "actors/framework/informer/interface.hpp"
#include "policies/api/object_table.hpp"

namespace troupe::actors::informer {

/// Brings a subscriber's table up to the update; it then shares its objects with all others in the process.
void apply(api::object_table& table, const update& u);
/// The same for a table that its owner changes, too: what the update does not speak of stays.
void apply_changes(api::object_table& table, const update& u);
/// Returns a removal for each object of `table` that a complete list no longer has, or has with another UID.
[[nodiscard]] std::vector<change> removals(const api::object_table& table, const update& list);

/// Returns the changes that turn `old` into `fresh`, removals first. An object that was recreated under the same name
/// is removed and then added, as a watch would have reported it.
[[nodiscard]] std::vector<change> difference(const api::object_table& old, const api::object_table& fresh);

} // namespace troupe::actors::informer
