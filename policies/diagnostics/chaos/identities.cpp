#include "policies/diagnostics/chaos/identities.hpp"
#include <fmt/format.h>

namespace troupe::policies::chaos {

std::string identity_record::started(std::uint64_t node, const std::string& name, const std::string& uid) {
  auto& places = running_[name];
  std::string wrong;
  for (auto& [other, count] : places)
    if (other.uid != uid)
      wrong = fmt::format("pod {} was started on node {} while another pod with that name was running on node {}", name,
                          node, other.node);
  ++places[{node, uid}];
  return wrong;
}

void identity_record::ended(std::uint64_t node, const std::string& name, const std::string& uid) {
  auto places = running_.find(name);
  if (places == running_.end()) return;
  auto found = places->second.find({node, uid});
  if (found != places->second.end() && --found->second <= 0) places->second.erase(found);
  if (places->second.empty()) running_.erase(places);
}

void identity_record::lost(std::uint64_t node) {
  for (auto& [name, places] : running_) std::erase_if(places, [node](auto& p) { return p.first.node == node; });
  std::erase_if(running_, [](auto& each) { return each.second.empty(); });
}

} // namespace troupe::policies::chaos
