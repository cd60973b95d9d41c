#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"
#include "policies/text/error.hpp"

/// Admission plugins that are off unless `--enable-admission-plugins` names them.
namespace troupe::policies::admission {

/// Checks a name in `--enable-admission-plugins`. Plugins that are always on are accepted, too.
[[nodiscard]] error_or<> check_enabled_plugin(std::string_view name);

/// Checks a name in `--disable-admission-plugins`.
[[nodiscard]] error_or<> check_disabled_plugin(std::string_view name);

/// Runs the enabled plugins. Call it after `check`.
[[nodiscard]] api::result<void> check_optional(const std::vector<std::string>& enabled, const request& req);

} // namespace troupe::policies::admission
