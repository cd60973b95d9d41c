#pragma once
#include "policies/api/json.hpp"

/// The objects that the workloads of both engines create. An empty namespace or spec is omitted.
/// The order of the keys is part of a seed's trace.
namespace troupe::tools::chaos {

namespace json = api::json;

[[nodiscard]] json::object manifest(std::string_view api_version, std::string_view kind, std::string_view name,
                                    std::string_view ns = {}, json::object spec = {});
[[nodiscard]] json::object main_container(std::string_view image);
[[nodiscard]] json::object app_selector(std::string_view app);
[[nodiscard]] json::object app_template(std::string_view app, json::object container);
/// A patch of a workload's spec that changes its container.
[[nodiscard]] json::object container_patch(json::object container);
/// A Deployment or ReplicaSet that selects the label app=`name`.
[[nodiscard]] json::object replicated(std::string_view kind, std::string_view name, std::string_view ns,
                                      json::value replicas, json::object pod);
[[nodiscard]] json::object config_map_with_data(std::string_view name, std::string_view ns = {});
[[nodiscard]] json::object config_map_with_finalizer(std::string_view name, std::string_view ns = {});
/// A pod that matches the ReplicaSet "crowd", but whose controller is the ConfigMap "keeper".
[[nodiscard]] json::object foreign_pod(std::uint32_t number, std::string_view ns, json::object container,
                                       std::string_view keeper_uid);

} // namespace troupe::tools::chaos
