#pragma once
#include "actors/runtime/interface/living.hpp"
#include "policies/api/json.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include <map>
#include <string>
#include <utility>
#include <vector>

/// What a cluster at rest looks like, to those who ask its API.
namespace troupe::tools::chaos::live {

/// Lists of objects by the plural of their type.
using listed_objects = std::map<std::string, std::vector<api::json::object>>;

/// These two describe what the object is waiting for. The result is empty if the object has converged.
[[nodiscard]] std::string pending_reason(appsv1::deployment deployment);
[[nodiscard]] std::string pending_reason(corev1::pod pod);

/// What the nodes, pods, deployments, config maps and namespaces wait for, in sentences; empty at rest. The nodes named
/// are those that must be there.
[[nodiscard]] std::vector<std::string> waits_of(const std::vector<std::string>& nodes, const listed_objects& seen);

/// What is wrong between pods that the cluster has and containers that run, in sentences: one that should run and does
/// not, one that nobody wants. `instances` are those of the nodes, by name.
[[nodiscard]] std::vector<std::string>
containers_off(const std::vector<api::json::object>& pods,
               const std::vector<actors::runtime::living_container>& running,
               const std::vector<std::pair<std::string, std::string>>& instances);

} // namespace troupe::tools::chaos::live
