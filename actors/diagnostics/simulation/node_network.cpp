#include "actors/diagnostics/simulation/node_network.hpp"
#include "actors/dns/dns.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/proxy/ingress/router.hpp"
#include "actors/proxy/network_policy/enforcer.hpp"
#include "actors/proxy/services/proxy.hpp"
#include "actors/proxy/wireguard/mesh_actor.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/error.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>

namespace troupe::actors::simulation {

namespace {

struct view_state {
  static inline const char* name = "simulated_kernel";
};

/// A table of rules as the kernel keeps it.
proxy::kernel_actor::behavior_type kernel(stateful<view_state, proxy::kernel_actor::base>*,
                                          std::shared_ptr<network_view> view) {
  return {[=](write_atom, const proxy::kernel_job& job) -> std::uint64_t {
            if (job.replace) view->rules.clear();
            for (auto& [where, to] : job.what->removed) view->rules.erase(where);
            for (auto& [where, to] : job.what->added) view->rules[where] = to;
            return 0;
          },
          [](status_atom) { return true; }};
}

network_policy::kernel_actor::behavior_type policy_kernel(stateful<view_state, network_policy::kernel_actor::base>*,
                                                          std::shared_ptr<network_view> view) {
  return {[=](write_atom, const network_policy::kernel_job& job) {
            auto& what = *job.what;
            auto& sets = view->policy_sets;
            std::erase_if(sets, [&](auto& each) { return !what.before || !what.after->sets.contains(each.first); });
            for (auto& [id, elements] : what.removed)
              for (auto& each : elements) sets[id].erase(each);
            for (auto& [id, elements] : what.added) sets[id].insert(elements.begin(), elements.end());
            view->policy_layout = what.after->idle() ? nullptr : what.after;
            return !what.after->idle();
          },
          [=](status_atom) { return view->policy_layout != nullptr; }};
}

ingress::driver_actor::behavior_type http_proxy(stateful<view_state, ingress::driver_actor::base>*,
                                                std::shared_ptr<network_view> view) {
  return {[=](write_atom, const ingress::proxy_job& job) {
            view->http_routes = job.table;
            return ingress::proxy_report{{.running = job.table != nullptr}};
          },
          [=](status_atom) { return view->http_routes != nullptr; }};
}

/// Every peer of this device responds to probes.
wireguard::device_actor::behavior_type wireguard_device(stateful<view_state, wireguard::device_actor::base>*,
                                                        std::shared_ptr<network_view> view, std::uint64_t node) {
  view->wireguard.public_key = text::encode_base64(fmt::format("{:032}", node));
  return {[=](read_atom) { return view->wireguard; },
          [=](write_atom, const wireguard::device_job& job) {
            auto before = std::exchange(view->wireguard.peers, job.wanted);
            for (auto& [key, peer] : view->wireguard.peers) peer.received_bytes = before[key].received_bytes + 1;
            return true;
          }};
}

} // namespace

std::vector<supervisor::child_spec> node_network(const environment_ptr& env,
                                                 const directory::directory_actor& directory,
                                                 const cluster::cluster_config& c,
                                                 const std::shared_ptr<network_view>& view) {
  proxy::proxy_config p;
  p.instance = "simulated";
  p.node_name = c.node_name;
  p.service_cidr = c.service_cidr;
  p.cluster_cidr = c.cluster_cidr;
  p.dns_address = c.dns_address;
  dns::dns_config d;
  d.domain = c.domain;
  d.address = c.dns_address;
  auto start = [view]() -> error_or<dns::running_server> {
    view->names = nullptr;
    return dns::running_server{
        [view](std::shared_ptr<const policies::services::dns_index> x) { view->names = std::move(x); }};
  };
  network_policy::enforcer_config e{c.node_name,
                                    [view](caf::local_actor& parent) { return parent.spawn(policy_kernel, view); }};
  ingress::router_config r{.node_name = c.node_name,
                           .make_driver = [view](caf::local_actor& parent) { return parent.spawn(http_proxy, view); }};
  std::vector<supervisor::child_spec> out;
  const auto add = [&](bool wanted, std::string name, std::function<any_actor(caf::event_based_actor*)> make) {
    if (wanted) out.push_back({.name = std::move(name), .make = std::move(make)});
  };
  add(c.runs(cluster::component::proxy), "proxy", [=](caf::event_based_actor* parent) {
    return parent->spawn(proxy::proxy, env, directory, p, parent->spawn(kernel, view));
  });
  add(c.runs(cluster::component::dns), "dns",
      [=](caf::event_based_actor* parent) { return parent->spawn(dns::dns, directory, d, start); });
  add(c.worker && !c.disables(cluster::component::network), "network_policy",
      [=](caf::event_based_actor* parent) { return network_policy::spawn_enforcer(*parent, directory, e); });
  add(c.runs(cluster::component::ingress), "ingress",
      [=](caf::event_based_actor* parent) { return ingress::spawn_router(*parent, directory, r); });
  add(c.worker && c.uses_wireguard(), "wireguard", [=](caf::event_based_actor* parent) {
    const auto device = parent->spawn(wireguard_device, view, c.node_id);
    return wireguard::spawn_mesh(*parent, directory, c.node_id, c.node_name, device, c.cluster_cidr);
  });
  add(c.worker, "node_conditions", [=, name = c.node_name](caf::event_based_actor* parent) {
    return events::spawn_node_conditions(*parent, directory, name, [env] { return env->now(); });
  });
  return out;
}

} // namespace troupe::actors::simulation
