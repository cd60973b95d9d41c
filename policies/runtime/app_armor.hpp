#pragma once
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::oci {

/// The profile of containers that ask for "runtime/default" or for none, by its name in the kernel.
inline constexpr std::string_view default_app_armor = "troupe-default";

/// Its text, for apparmor_parser(8).
[[nodiscard]] std::string_view default_app_armor_text() noexcept;

/// The name of a container's profile; empty for none. `enabled` says whether the kernel enforces profiles, `can_load`
/// whether the node can also load the default one. Fails if the container asks for a profile and AppArmor is disabled.
[[nodiscard]] error_or<std::string> app_armor_profile_for(const security& secure, bool enabled, bool can_load);

/// Whether the kernel's list (/sys/kernel/security/apparmor/profiles) has a profile of that name.
[[nodiscard]] bool has_app_armor_profile(std::string_view loaded, std::string_view name) noexcept;

} // namespace troupe::policies::oci
