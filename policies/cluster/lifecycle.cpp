#include "policies/cluster/lifecycle.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

bool fits_same_process(component_set from, component_set to) {
  return (from & process_components) == (to & process_components);
}

placement_action plan_placement(const assignment& saved, const assignment& wanted, bool restart_requested) {
  if (restart_requested || !fits_same_process(saved.components, wanted.components)) return placement_action::restart;
  return saved == wanted ? placement_action::none : placement_action::save;
}

adoption_plan plan_adoption(const assignment& saved, const assignment& next) {
  return {.removes_pods = (saved.components - next.components).has(component::kubelet),
          .initializes_store = (next.components - saved.components).has(component::store),
          .stays_founder = next.components.has(component::store),
          // This does not depend on `saved`, so that a later start completes an interrupted deletion.
          .removes_api_credentials = next.generation > 1 && !next.components.has(component::apiserver)};
}

key_task plan_keys(const key_version& running, const key_status& recorded, bool serving, bool has_keyring) {
  // The files are an older copy. Other hosts do not know their version after a join.
  if (has_keyring && running.number < recorded.running.number) return key_task::fetch;
  if (recorded.wanted.number > std::max(running.number, recorded.running.number))
    return recorded.creates && has_keyring ? key_task::create : key_task::fetch;
  return serving && running.number > recorded.running.number ? key_task::report : key_task::none;
}

} // namespace troupe::policies::cluster
