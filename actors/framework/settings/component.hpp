#pragma once
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/settings/fwd.hpp"
#include "actors/framework/settings/process_config.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include <algorithm>
#include <iterator>

namespace troupe::actors {

// Each component has a component.hpp. Its `declare_settings` adds the component's rows to the table of settings, and
// its `make_children` returns its actors. `make_controllers` returns those that the controller manager's leader runs.

/// The children of a supervisor, in start order.
using child_list = std::vector<supervisor::child_spec>;

inline void add_children(child_list& to, child_list more) { std::ranges::move(more, std::back_inserter(to)); }

} // namespace troupe::actors
