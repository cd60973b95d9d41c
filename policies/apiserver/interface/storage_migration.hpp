#pragma once
#include <string_view>

namespace troupe::policies::pipeline {

inline constexpr std::string_view migrator_user = "system:kube-controller-manager";
inline constexpr std::string_view migrator_field_manager = "storage-version-migrator-controller";

/// The API server stores such a write even if it changes nothing, which also encrypts it with the current key.
[[nodiscard]] constexpr bool is_storage_migration(std::string_view user, std::string_view field_manager) {
  return field_manager == migrator_field_manager && user == migrator_user;
}

} // namespace troupe::policies::pipeline
