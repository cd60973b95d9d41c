#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/strategy/service_allocator.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::strategy {

namespace json = api::json;

namespace {

template <class Key> void count_one(std::map<Key, int>& holders, Key key, int by) {
  if ((holders[key] += by) <= 0) holders.erase(key);
}

} // namespace

std::optional<std::uint32_t> parse_service_address(std::string_view text) { return services::parse_ipv4(text); }

std::optional<service_network> service_network::parse(std::string_view cidr) {
  auto slash = cidr.find('/');
  if (slash == std::string_view::npos) return {};
  auto base = parse_service_address(cidr.substr(0, slash));
  const int prefix = text::parse_integer<int>(cidr.substr(slash + 1)).value_or(0);
  if (!base || prefix < 8 || prefix > 30) return {};
  service_network out;
  out.prefix = prefix;
  out.base = *base & ~((std::uint32_t{1} << (32 - prefix)) - 1);
  return out;
}

std::string service_network::cidr() const { return fmt::format("{}/{}", services::to_text(base), prefix); }

void service_allocations::count(const json::object& service, int by) {
  if (api::string_at(service, {"spec", "type"}) == "ExternalName") return;
  if (auto address = parse_service_address(api::string_at(service, {"spec", "clusterIP"})))
    count_one(addresses_, *address, by);
  std::map<int, int> own;
  if (auto* ports = api::array_at(service, {"spec", "ports"}))
    for (auto& port : *ports)
      if (auto number = static_cast<int>(api::int_at(port, {"nodePort"})); number != 0) own[number] = 1;
  if (auto health = static_cast<int>(api::int_at(service, {"spec", "healthCheckNodePort"})); health != 0)
    own[health] = 1;
  for (auto& [number, one] : own)
    count_one(ports_, number, by);
}

void service_allocations::add(const json::object& service) { count(service, 1); }
void service_allocations::remove(const json::object& service) { count(service, -1); }

} // namespace troupe::policies::strategy
