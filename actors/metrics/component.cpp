#include "actors/metrics/component.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/metrics/collector.hpp"

namespace troupe::actors::metrics {

void declare_settings(settings::table&) {}

child_list make_children(const process_config& host, const directory::directory_actor& directory) {
  return {supervisor::child_of("metrics", collector, directory, host.options.get<collector_config>())};
}

} // namespace troupe::actors::metrics
