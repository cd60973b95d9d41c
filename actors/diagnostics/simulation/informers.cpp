#include "actors/diagnostics/simulation/informers.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/framework/informer/state.hpp"
#include <algorithm>

namespace troupe::actors::simulation {

std::vector<policies::chaos::informer_contents> informers_of(host& where) {
  using policies::chaos::informer_contents;
  using selection = informer_contents::selection;
  using actor_type = std::remove_pointer_t<informer::informer_state::self_pointer>;
  std::vector<informer_contents> out;
  probe_table::instance().for_each(where.system(), [&](const probe& stats) {
    if (typeid(*stats.self) != typeid(actor_type)) return;
    const auto& state = dynamic_cast<const actor_type&>(*stats.self).state;
    const auto& type = state.config.type;
    if (type.resource.empty() || node_api::is_excerpt(type)) return;
    // A filtered cache numbers its events itself, so the informer's revision is not one of the store.
    if (where.runs(cluster::component::apiserver) || state.config.resumes)
      out.push_back({where.name(), type, selection::all, state.synced ? state.revision : 0, state.objects});
    else
      out.push_back({where.name(), type, type.resource == "pods" ? selection::own_pods : selection::referenced, 0,
                     state.objects});
  });
  // The table of actors is ordered by address, which differs between runs.
  std::ranges::sort(out, [](const auto& a, const auto& b) { return a.type < b.type; });
  return out;
}

} // namespace troupe::actors::simulation
