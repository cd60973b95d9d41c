#include "policies/api/services/backends.hpp"
#include "policies/api/plain_text.hpp"
#include <algorithm>

namespace troupe::policies::services {

backend_index::backend_index(const std::vector<api::object_ptr>& slices, std::string_view node) {
  // Each node starts at its own position, which matters only when a lookup is cut short.
  const std::size_t offset = api::fnv1a(node);
  for (std::size_t i = 0; i < slices.size(); ++i) {
    auto& slice = slices[(offset + i) % slices.size()]->body();
    auto *ports = api::array_at(slice, {"ports"}), *endpoints = api::array_at(slice, {"endpoints"});
    if (api::string_at(slice, {"addressType"}) != "IPv4" || !ports || !endpoints) continue;
    for (auto& p : *ports)
      if (auto number = api::int_at(p, {"port"}); number > 0 && number < 65536)
        ports_[{std::string(api::string_at(p, {"name"})), std::string(api::string_at(p, {"protocol"}, "TCP"))}].emplace(
            slices_.size(), static_cast<std::uint16_t>(number));
    auto& out = slices_.emplace_back();
    for (std::size_t k = 0; k < endpoints->size(); ++k) {
      auto& e = (*endpoints)[(offset + k) % endpoints->size()];
      auto* addresses = api::array_at(e, {"addresses"});
      if (!addresses || addresses->empty() || !addresses->front().is_string()) continue;
      // The addresses of one endpoint are interchangeable; consumers use the first.
      auto address = parse_ipv4(std::string_view(addresses->front().get_string()));
      if (!address) continue;
      bool ready = api::bool_at(e, {"conditions", "ready"}, true);
      bool ending = api::bool_at(e, {"conditions", "terminating"}) && api::bool_at(e, {"conditions", "serving"}, true);
      if (!ready && !ending) continue;
      (ready ? out.ready : out.ending).push_back(*address);
      if (!node.empty() && api::string_at(e, {"nodeName"}) == node)
        (ready ? out.local_ready : out.local_ending).push_back(*address);
    }
  }
}

backends backend_index::of(std::string_view port_name, std::string_view protocol, std::size_t count_max) const {
  auto numbers = ports_.find({std::string(port_name), std::string(protocol)});
  if (numbers == ports_.end()) return {};
  auto collect = [&](std::vector<ipv4> slice_addresses::*list) {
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
  backends out{collect(&slice_addresses::ready), collect(&slice_addresses::local_ready)};
  if (out.cluster.empty()) out.cluster = collect(&slice_addresses::ending);
  if (out.local.empty()) out.local = collect(&slice_addresses::local_ending);
  return out;
}

} // namespace troupe::policies::services
