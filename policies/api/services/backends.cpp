#include "policies/api/services/backends.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/discovery_v1.hpp"
#include <algorithm>

namespace troupe::policies::services {

api::object_key service_of_slice(const api::object& slice) {
  return {std::string(slice.ns()), std::string(api::string_map(slice.labels())[service_name_label])};
}

backend_index::backend_index(const std::vector<api::object_ptr>& slices, std::string_view node,
                             std::optional<std::string_view> zone, ip_family family) {
  // Each node starts at its own position, which matters only when a lookup is cut short.
  const std::size_t offset = api::fnv1a(node);
  for (std::size_t i = 0; i < slices.size(); ++i) {
    const discoveryv1::endpoint_slice slice = *slices[(offset + i) % slices.size()];
    const auto endpoints = slice.endpoints();
    if (slice.address_type() != text::name_of(family) || endpoints.empty()) continue;
    for (const auto port : slice.ports())
      if (const auto number = port.port().value_or(0); number > 0 && number < 65536)
        ports_[{std::string(port.name().value_or("")), std::string(port_protocol(port))}].emplace(
            slices_.size(), static_cast<std::uint16_t>(number));
    auto& out = slices_.emplace_back();
    for (std::size_t k = 0; k < endpoints.size(); ++k) {
      const auto entry = endpoints[(offset + k) % endpoints.size()];
      // The addresses of one endpoint are interchangeable; consumers use the first.
      const auto address = parse_address(entry.addresses()[0]);
      if (!address || address->family() != family) continue;
      const auto conditions = entry.conditions();
      const bool ready = conditions.ready().value_or(true);
      const bool ending = conditions.terminating().value_or(false) && conditions.serving().value_or(true);
      if (!ready && !ending) continue;
      (ready ? out.ready : out.ending).push_back(*address);
      if (!node.empty() && entry.node_name() == node)
        (ready ? out.local_ready : out.local_ending).push_back(*address);
      if (!ready || !zone) continue;
      const auto nodes = entry.hints().for_nodes();
      const auto zones = entry.hints().for_zones();
      if (nodes.empty()) out.all_have_node_hints = false;
      if (zones.empty()) out.all_have_zone_hints = false;
      if (nodes.find_if([&](auto hint) { return hint.name() == node; })) out.for_node.push_back(*address);
      if (zones.find_if([&](auto hint) { return hint.name() == *zone; })) out.for_zone.push_back(*address);
    }
  }
}

backends backend_index::of(std::string_view port_name, std::string_view protocol, std::size_t count_max) const {
  auto numbers = ports_.find({std::string(port_name), std::string(protocol)});
  if (numbers == ports_.end()) return {};
  auto collect = [&](std::vector<ip_address> slice_addresses::*list) {
    std::vector<endpoint> found;
    for (auto [slice, port] : numbers->second)
      for (auto address : slices_[slice].*list) {
        if (found.size() == count_max) break;
        found.push_back({address, port});
      }
    std::sort(found.begin(), found.end());
    found.erase(std::unique(found.begin(), found.end()), found.end());
    return found;
  };
  // Hints that only some endpoints have are in the middle of a change, and would overload those endpoints.
  auto complete = [&](bool slice_addresses::*flag) {
    return std::ranges::all_of(numbers->second, [&](const auto& each) { return slices_[each.first].*flag; });
  };
  backends out{{}, collect(&slice_addresses::local_ready)};
  if (complete(&slice_addresses::all_have_node_hints)) out.cluster = collect(&slice_addresses::for_node);
  if (out.cluster.empty() && complete(&slice_addresses::all_have_zone_hints))
    out.cluster = collect(&slice_addresses::for_zone);
  if (out.cluster.empty()) out.cluster = collect(&slice_addresses::ready);
  if (out.cluster.empty()) out.cluster = collect(&slice_addresses::ending);
  if (out.local.empty()) out.local = collect(&slice_addresses::local_ending);
  return out;
}

} // namespace troupe::policies::services
