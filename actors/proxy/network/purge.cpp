#include "actors/proxy/network/purge.hpp"
#include "actors/proxy/network/machine.hpp"

namespace troupe::actors::network {

std::vector<std::string> purge(const std::string& instance) {
  auto state = read_machine(instance);
  if (!state) return {"routes to other nodes: " + state.error()};
  std::vector<std::string> left;
  for (auto& step : policies::network::steps_between(state->present, {}))
    if (auto done = carry_out(step, instance); !done) left.push_back("route to another node: " + done.error());
  net::nftables::firewall_memory nothing;
  if (auto done = net::nftables::open_firewall(instance, {}, nothing); !done)
    left.push_back("firewall rules that accept pod traffic: " + done.error());
  return left;
}

} // namespace troupe::actors::network
