#include "policies/api/services/cluster_ips.hpp"
#include "policies/apiserver/strategy/service_allocator.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::strategy {

namespace json = api::json;

namespace {

template <class Key> void count_one(std::map<Key, int>& holders, Key key, int by) {
  if ((holders[key] += by) <= 0) holders.erase(key);
}

} // namespace

std::optional<service_network> service_network::parse(std::string_view list) {
  service_network out{.cidrs = {}};
  for (const auto item : text::split(list, ',')) {
    const auto cidr = text::parse_cidr(item);
    if (!cidr || cidr->prefix < (cidr->base.v6 ? 64 : 8) || cidr->prefix > cidr->base.bits() - 2) return std::nullopt;
    out.cidrs.push_back({cidr->network(), cidr->prefix});
  }
  return out;
}

bool service_network::has(text::ip_family family) const {
  return std::ranges::count(cidrs, family, &network::subnet::family) > 0;
}

void service_allocations::count(const json::object& service, int by) {
  if (api::string_at(service, {"spec", "type"}) == "ExternalName") return;
  for (const auto& address : services::cluster_ips_of(corev1::service(service)))
    count_one(addresses_, address, by);
  std::map<int, int> own;
  for (auto& port : api::list_at(service, {"spec", "ports"}))
    if (auto number = static_cast<int>(api::int_at(port, {"nodePort"})); number != 0) own[number] = 1;
  if (auto health = static_cast<int>(api::int_at(service, {"spec", "healthCheckNodePort"})); health != 0)
    own[health] = 1;
  for (auto& [number, one] : own)
    count_one(ports_, number, by);
}

void service_allocations::add(const json::object& service) { count(service, 1); }
void service_allocations::remove(const json::object& service) { count(service, -1); }

} // namespace troupe::policies::strategy
