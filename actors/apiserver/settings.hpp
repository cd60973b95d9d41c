#pragma once
#include "actors/framework/settings/fwd.hpp"
#include "actors/framework/settings/stored.hpp"
#include "policies/api/object.hpp"
#include "policies/apiserver/audit/rotation.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::actors::apiserver {

struct listener_options {
  std::string address = "0.0.0.0";
  bool port_given = false;
  std::string vip; ///< The address that one API server host announces; may be empty
  settings::joined_list tls_sans;
  std::uint32_t workers = 2;
};

struct audit_options {
  std::string policy_file, log_path, format = "json";
  policies::audit::rotation rotation{.megabytes = 100};
};

struct review_webhook_options {
  std::string allowed_ttl, denied_ttl; ///< If the second is empty, the first applies to both responses.
  std::string file{}, version = "v1beta1";
};

/// External providers of authentication and authorization.
struct access_options {
  std::string configuration_file;
  std::string issuer_url, client_id, ca_file, username_claim = "sub", username_prefix, groups_claim, groups_prefix;
  std::vector<std::string> required_claims, signing_algorithms;
  review_webhook_options authentication{"2m", ""}, authorization{"5m", "30s"};
};

/// The names and defaults for auditing, admission and access are those of kube-apiserver.
void declare_settings(settings::table& table);

// The formats of the files that the API server's settings name.

extern const settings::file_format audit_policy_format, authentication_config_format, webhook_kubeconfig_format;
extern const settings::file_format admission_config_format;

/// Reads the objects of --admission-control-config-file. An empty path gives none.
[[nodiscard]] error_or<std::vector<api::object_ptr>> read_admission_manifests(const std::string& path);

} // namespace troupe::actors::apiserver
