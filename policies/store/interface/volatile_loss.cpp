#include "policies/store/interface/volatile_loss.hpp"
#include "policies/framework/health/problems/volatile_data_lost.hpp"
#include "policies/framework/health/problems/volatile_history_lost.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::cluster {

std::optional<health::problem> volatile_loss(const shard_map& map, std::uint32_t id, std::string_view subject) {
  const auto* lost = map.find(id);
  if (!lost || !lost->in_memory || lost->in_memory->losses == 0) return std::nullopt;
  std::vector<std::string> types, recreated_by_user;
  std::string effects;
  for (const auto& [type, location] : map.types) {
    if (location.shard != id) continue;
    types.push_back(type);
    if (type == "events")
      effects += "; 'kubectl describe' and 'kubectl events' show no earlier Events";
    else if (type == "leases.coordination.k8s.io")
      effects += "; holders recreate their Leases, so an application may have had two leaders for a few seconds";
    else
      recreated_by_user.push_back(type);
  }
  if (types.empty()) return std::nullopt;
  if (!recreated_by_user.empty())
    effects +=
        fmt::format("; {} return only if you or a controller recreate them", text::join(recreated_by_user, ", "));
  return health::problem(recreated_by_user.empty() ? health::volatile_history_lost : health::volatile_data_lost,
                         subject,
                         fmt::format("shard {} keeps its objects only in memory, and lost all {} when most of its "
                                     "voters stopped{}",
                                     id, text::join(types, ", "), effects));
}

} // namespace troupe::policies::cluster
