#pragma once
#include <string>
#include <string_view>

/// Names for the managers of writes that do not say one.
namespace troupe::policies::managed_fields {

/// The program in a User-Agent: `kubectl/v1.36 (…)` is kubectl. Without what cannot be printed, at most 128 bytes.
[[nodiscard]] std::string manager_of_agent(std::string_view user_agent);
/// The part of Kubernetes that acts under this user inside the program: `system:node:n1` is a kubelet.
[[nodiscard]] std::string manager_of_component(std::string_view user);

/// Returns `name` as managed fields record it: valid UTF-8 of at most 128 bytes.
[[nodiscard]] std::string stored_manager(std::string_view name);

} // namespace troupe::policies::managed_fields
