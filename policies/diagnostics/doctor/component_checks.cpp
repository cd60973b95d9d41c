#include "policies/diagnostics/doctor/component_checks.hpp"
#include "policies/api/list_at.hpp"
#include "policies/framework/components.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::doctor {

findings check_components(const api::json::object& placement, const api::json::array& nodes) {
  std::set<std::string_view> registered;
  for (const auto& node : nodes)
    registered.insert(api::string_at(node, {"metadata", "name"}));
  findings out;
  for (const auto& host : api::list_at(placement, {"items"})) {
    const auto name = api::string_at(host, {"name"});
    cluster::component_set missing;
    for (const auto& row : cluster::component_table())
      if (api::has_text(host, {"components"}, row.name) && !api::has_text(host, {"running"}, row.name) &&
          !api::has_text(host, {"disabled"}, row.name) && !api::has_text(placement, {"disabled"}, row.name))
        missing = missing | cluster::component_set{row.id};
    // A release without placement does not report what it runs.
    const bool cannot_report = api::bool_at(host, {"reachable"}) && !api::bool_at(host, {"upgraded"});
    if (!missing.empty() && !cannot_report)
      out.push_back({"components", verdict::failed,
                     fmt::format("Node {} should run {}, but does not report that it does", name, to_text(missing)),
                     "Run 'troupe status' on that host."});
    else if (api::has_text(host, {"components"}, "kubelet") && !registered.contains(name))
      out.push_back({"components", verdict::failed, fmt::format("The kubelet of {} has not registered a Node", name),
                     "Run 'troupe status' on that host."});
  }
  return or_passed(std::move(out), "components", "Every node runs its assigned components");
}

} // namespace troupe::policies::doctor
