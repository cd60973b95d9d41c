#pragma once
#include "actors/framework/settings/component.hpp"

namespace troupe::actors::metrics {

void declare_settings(settings::table& table);

[[nodiscard]] child_list make_children(const process_config& host, const directory::directory_actor& directory);

} // namespace troupe::actors::metrics
