#include "actors/diagnostics/component.hpp"
#include "actors/diagnostics/chaos/chaos.hpp"
#include "actors/diagnostics/chaos/means.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/settings/table.hpp"
#include "policies/framework/health/problems/fault_not_undone.hpp"

namespace troupe::actors::diagnostics {

void declare_settings(settings::table& table) {
  table.section(settings::help_group::testing, settings::scope::host);
  table.add("allow-chaos", "", &table.edit<diagnostics_options>().allow_chaos,
            "Allow 'troupe chaos inject' to disrupt this node; do not use in production");
}

child_list make_children(const process_config& host, const environment_ptr& env,
                         const directory::directory_actor& directory, inspector::inspector_config inspection,
                         const std::shared_ptr<chaos::seams>& seams) {
  inspection.node_id = host.node_id;
  inspection.node_name = host.node_name;
  inspection.control_plane = host.control_plane;
  inspection.env = env;
  child_list out{supervisor::child_of("inspector", inspector::inspector, directory, std::move(inspection))};
  const std::vector<std::string> helper{"/proc/self/exe", "chaos"};
  if (!seams) {
    // The previous process may have had --allow-chaos.
    if (const auto undone = chaos::undo_abandoned_faults(host.instance, helper); !undone)
      health::reporter().raise(health::fault_not_undone, {}, undone.error().message());
    return out;
  }
  const chaos::chaos_config config{host.node_ip, seams, chaos::real_means(host.instance, helper)};
  // This actor blocks on the kernel, and is suspended with the process that it pauses.
  out.push_back({.name = "chaos", .make = [=](caf::event_based_actor* parent) {
                   return spawn_blocking(*parent, *env, chaos::chaos, env, directory, config);
                 }});
  return out;
}

} // namespace troupe::actors::diagnostics
