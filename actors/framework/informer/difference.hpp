#pragma once
#include "actors/framework/informer/interface.hpp"

namespace troupe::actors::informer {

/// Returns the changes that turn `old` into `fresh`, removals first. An object that was recreated under the same name
/// is removed and then added, as a watch would have reported it.
[[nodiscard]] std::vector<change> difference(const api::object_table& old, const api::object_table& fresh);

} // namespace troupe::actors::informer
