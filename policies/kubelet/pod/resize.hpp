#pragma once
#include "policies/kubelet/pod/pod_record.hpp"
#include <string>
#include <vector>

namespace troupe::policies::node {

/// Running containers whose cpu or memory differs from what their pod asks for.
struct resize_plan {
  std::vector<std::string> adapt;   ///< they get it while they run
  std::vector<std::string> restart; ///< their resizePolicy wants a new start
  [[nodiscard]] bool empty() const noexcept { return adapt.empty() && restart.empty(); }
};
[[nodiscard]] resize_plan plan_resize(const api::object& pod, const pod_record& record);

/// `resources` of a container's spec; empty if it has none.
[[nodiscard]] api::json::object resources_of(const api::json::object& container);

} // namespace troupe::policies::node
