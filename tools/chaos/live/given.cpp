#include "tools/chaos/live/given.hpp"
#include "net/http/target.hpp"
#include "policies/api/view.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools::chaos::live {

namespace json = api::json;
using policies::chaos::fault_kind;

namespace {

error_or<> check_allows_faults(const json::object& faults, std::string_view name) {
  for (auto& n : api::list_at(faults, {"nodes"}))
    if (auto* o = n.if_object(); o && api::string_at(*o, {"name"}) == name) {
      const std::string reason(api::string_at(*o, {"error"}));
      if (reason.empty()) return {};
      return failure(reason);
    }
  return failure("it does not report whether it allows fault injection");
}

} // namespace

error_or<std::vector<place>> choose_nodes(const json::object& nodes, const json::object& faults,
                                          const policies::chaos::shape& wanted) {
  std::vector<place> masters, workers;
  for (auto& n : api::list_at(nodes, {"items"})) {
    auto* o = n.if_object();
    if (!o) continue;
    const bool master = api::string_list(api::find(*o, {"roles"})).contains("control-plane");
    auto& to = master ? masters : workers;
    if (to.size() == (master ? wanted.control_plane : wanted.workers)) continue;
    to.push_back({std::string(api::string_at(*o, {"name"})), std::string(api::string_at(*o, {"address"})),
                  static_cast<std::uint16_t>(api::int_at(*o, {"apiPort"}))});
  }
  if (masters.size() < wanted.control_plane || workers.size() < wanted.workers)
    return failure(fmt::format("the scenario has {} control-plane nodes and {} workers, but the cluster has {} and {}",
                               wanted.control_plane, wanted.workers, masters.size(), workers.size()));
  masters.insert(masters.end(), workers.begin(), workers.end());
  for (auto& n : masters)
    if (const auto allowed = check_allows_faults(faults, n.name); !allowed) return failure(n.name, allowed.error());
  return masters;
}

error_or<std::vector<node_order>> orders_of(const policies::chaos::fault& f, const std::vector<place>& nodes) {
  node_order one{.fault = std::string(policies::chaos::text(f.what)), .by_ms = f.amount_ms, .actor = f.actor};
  if (f.node > 0) one.node = nodes[f.node - 1].name;
  switch (f.what) {
    case fault_kind::crash:
    case fault_kind::pause:
    case fault_kind::isolate:
    case fault_kind::skew:
    case fault_kind::slow_disk:
    case fault_kind::failing_sync:
    case fault_kind::slow_actor:
    case fault_kind::container_kill: return std::vector{one};
    case fault_kind::cut:
    case fault_kind::one_way: one.others = nodes[f.other - 1].name; return std::vector{one};
    case fault_kind::loss:
      one.by_ms = f.percent;
      if (f.other > 0) one.others = nodes[f.other - 1].name;
      return std::vector{one};
    case fault_kind::split: {
      std::vector<node_order> out;
      for (std::uint64_t n = 1; n <= nodes.size(); ++n)
        if (!f.side.contains(n)) one.others += (one.others.empty() ? "" : ",") + nodes[n - 1].name;
      one.fault = policies::chaos::text(fault_kind::cut);
      for (auto n : f.side) {
        one.node = nodes[n - 1].name;
        if (!one.others.empty()) out.push_back(one);
      }
      return out;
    }
    case fault_kind::power:
    case fault_kind::slow:
    case fault_kind::reset:
    case fault_kind::full_disk:
    case fault_kind::lost_store:
    case fault_kind::lost_shard:
    case fault_kind::damaged_file:
    case fault_kind::interrupted_write:
    case fault_kind::failing_write:
    case fault_kind::hung_disk:
    case fault_kind::new_address:
    case fault_kind::slow_link:
    case fault_kind::low_memory:
    case fault_kind::disk_rollback:
    case fault_kind::stale_clone:
    case fault_kind::restore:
    case fault_kind::old_release:
    case fault_kind::move_resource:
    case fault_kind::restart_loop:
    case fault_kind::bit_rot: break;
    case fault_kind::add_component:
    case fault_kind::remove_component:
    case fault_kind::move_component: return failure("only the simulation changes the placement; use --engine sim");
  }
  return failure("a node cannot inject this fault into itself");
}

std::string order_path(const node_order& o) {
  using net::http::percent_encode;
  auto out = fmt::format("/troupe/v1/chaos/faults?fault={}&node={}&for={}", percent_encode(o.fault),
                         percent_encode(o.node), o.for_ms);
  if (o.by_ms != 0) out += fmt::format("&by={}", o.by_ms);
  if (!o.actor.empty()) out += "&actor=" + percent_encode(o.actor);
  if (!o.others.empty()) out += "&other=" + percent_encode(o.others);
  return out;
}

} // namespace troupe::tools::chaos::live
