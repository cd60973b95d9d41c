#pragma once
#include "actors/framework/settings/stored.hpp"
#include "policies/api/object.hpp"
#include "policies/text/error.hpp"

/// The formats of the files that the API server's settings name.
namespace troupe::actors::apiserver {

extern const settings::file_format audit_policy_format, authentication_config_format, webhook_kubeconfig_format;
extern const settings::file_format admission_config_format;

/// Reads the objects of --admission-control-config-file. An empty path gives none.
[[nodiscard]] error_or<std::vector<api::object_ptr>> read_admission_manifests(const std::string& path);

} // namespace troupe::actors::apiserver
