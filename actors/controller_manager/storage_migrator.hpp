#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::controller {

/// Runs StorageVersionMigrations. They take turns page by page, so only one page is in memory and one write in flight.
[[nodiscard]] supervisor::child_spec storage_migrator_child(const environment_ptr& env,
                                                            const directory::directory_actor& directory);

} // namespace troupe::actors::controller
