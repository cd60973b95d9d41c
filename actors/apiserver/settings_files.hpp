#pragma once
#include "actors/framework/settings/stored.hpp"

/// The formats of the files that the API server's settings name.
namespace troupe::actors::apiserver {

extern const settings::file_format audit_policy_format, authentication_config_format, webhook_kubeconfig_format;

} // namespace troupe::actors::apiserver
