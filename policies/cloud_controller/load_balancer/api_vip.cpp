#include "policies/cloud_controller/load_balancer/api_vip.hpp"
#include "policies/cloud_controller/load_balancer/announcements.hpp"

namespace troupe::policies::load_balancer {

candidacy vip_candidacy(const std::vector<cluster::node_record>& members, std::string_view cluster_id,
                        std::string_view node, const services::any_ip& address) {
  const auto score = [&](std::string_view name) { return score_of(speaker_id(cluster_id, name), address); };
  std::size_t better = 0, others = 0;
  for (const auto& member : members) {
    if (!member.has(cluster::component::apiserver) || member.name == node) continue;
    ++others;
    if (score(member.name) > score(node)) ++better;
  }
  return {better, !members.empty() && others == 0};
}

} // namespace troupe::policies::load_balancer
