#include "policies/framework/election/term.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::election {

std::string term_of(const api::json::object& lease) {
  const auto holder = api::string_at(lease, {"spec", "holderIdentity"});
  if (holder.empty()) return {};
  return fmt::format("{}/{}/{}/{}", api::string_at(lease, {"metadata", "name"}), holder,
                     api::string_at(lease, {"spec", "acquireTime"}), api::string_at(lease, {"metadata", "uid"}));
}

std::string_view lease_of(std::string_view term) { return term.substr(0, term.find('/')); }

const cluster::component_info* elected_by(const api::object_key& lease) {
  if (lease.ns != lease_namespace || lease.name.empty()) return nullptr;
  const auto components = cluster::component_table();
  const auto found = std::ranges::find(components, std::string_view(lease.name), &cluster::component_info::lease);
  return found == components.end() ? nullptr : &*found;
}

std::string term_key(std::string_view lease, std::uint32_t shard) {
  return fmt::format("/troupe/terms/{}/{}", lease, shard);
}

} // namespace troupe::policies::election
