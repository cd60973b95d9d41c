#include "actors/apiserver/node_api/gateway_copies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/proxy/gateway/served_gateway.hpp"
#include <algorithm>

namespace troupe::actors::node_api {

std::vector<api::group_resource> gateway_copies::types_changed(const policies::schema::registry& types) {
  types_known_ = types.complete();
  auto now = ingress::gateway_types(types), added = now;
  std::erase_if(added, [&](auto& type) { return std::ranges::count(types_, type) > 0; });
  stale_ = stale_ || now != types_;
  types_ = std::move(now);
  return added;
}

void gateway_copies::changed(const informer::update& u) {
  if (std::ranges::count(types_, u.type) == 0) return;
  informer::apply(tables_[u.type], u);
  auto matters = [&](const informer::change& c) {
    const bool same_spec = c.before && c.after && c.before->uid() == c.after->uid() &&
                           u.type.group == policies::gateway::group && c.before->spec() == c.after->spec();
    return !same_spec && resolver_.depends_on(u.type, *(c.after ? c.after : c.before));
  };
  stale_ = stale_ || u.replace || std::ranges::any_of(u.changes, matters);
}

bool gateway_copies::synced() const {
  return types_known_ && std::ranges::all_of(types_, [&](auto& type) { return tables_.contains(type); });
}

std::map<api::object_key, api::json::object> gateway_copies::make() {
  stale_ = false;
  std::erase_if(tables_, [&](auto& each) { return std::ranges::count(types_, each.first) == 0; });
  const api::object_table none;
  auto resolved = resolver_.resolve([&](const api::group_resource& type) -> const api::object_table& {
    auto found = tables_.find(type);
    return found == tables_.end() ? none : found->second;
  });
  std::map<api::object_key, api::json::object> out;
  for (auto& [key, gateway] : resolved.gateways)
    if (auto copy = policies::gateway::served_copy(resolved, gateway))
      out[{key.ns, std::string(policies::gateway::copy_prefix) + key.name}] = std::move(*copy);
  return out;
}

} // namespace troupe::actors::node_api
