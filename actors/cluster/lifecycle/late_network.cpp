#include "actors/cluster/lifecycle/late_network.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

bool is_missing(const std::string& address) { return address.empty() || address == no_address || address == "::1"; }

struct late_network final : lifecycle_step {
  task<> run(running_node& node) override {
    namespace services = policies::services;
    if (!node.serving) co_return;
    for (const auto family : services::families_in(node.config.cluster_cidr)) {
      const bool is_awaited = services::item_for(family, node.flags.node_ips()).empty() &&
                              is_missing(services::item_for(family, node.config.node_ips()));
      if (!is_awaited || is_missing(node.context.host.address(family, {}))) continue;
      spdlog::info("troupe: network_came");
      node.process->request(process_exit::restart);
    }
  }
};

} // namespace

step_ptr late_network_step() { return std::make_unique<late_network>(); }

} // namespace troupe::actors::cluster
