#include "actors/scheduler/component.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/scheduler/scheduler.hpp"

namespace troupe::actors::scheduler {

void declare_settings(settings::table&) {}

child_list make_children(const process_config& host, const environment_ptr& env,
                         const directory::directory_actor& directory) {
  return {supervisor::child_of("scheduler", scheduler, env, directory, host.options.get<scheduler_config>())};
}

} // namespace troupe::actors::scheduler
