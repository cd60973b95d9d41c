#pragma once
#include "policies/api/schema/registry.hpp"
#include <chrono>
#include <map>
#include <string>

/// Runs an object through the pure functions that handle it and measures each of them.
namespace troupe::policies::scaling {

/// CPU time of this thread by the name of the stage. A stage that the object did not reach is missing.
using costs = std::map<std::string, std::chrono::nanoseconds>;

/// Defaults, admission, validation and warnings of a create and of updates. An accepted object then goes through its
/// controllers, the scheduler, the kubelet, the proxies, network policies and DNS.
[[nodiscard]] costs cost_of_handling(const schema::descriptor& type, const api::json::object& body);

/// Pruning, defaults, validation, managed fields and server-side apply of a custom resource.
[[nodiscard]] costs cost_of_custom_resource(const schema::descriptor& type, const api::json::object& body);

/// Decoding, managed fields, every kind of patch, and server-side apply.
[[nodiscard]] costs cost_of_merging(const schema::descriptor& type, const api::json::object& body);

} // namespace troupe::policies::scaling
