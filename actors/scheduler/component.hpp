#pragma once
#include "actors/framework/settings/component.hpp"

namespace troupe::actors::scheduler {

void declare_settings(settings::table& table);

[[nodiscard]] child_list make_children(const process_config& host, const environment_ptr& env,
                                       const directory::directory_actor& directory);

} // namespace troupe::actors::scheduler
