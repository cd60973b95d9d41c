#pragma once
#include "policies/api/views/core_v1.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::node {

/// A user of a registry, and the Secret that knows the password.
struct pull_login {
  std::string user, password;
  std::string ns, name, uid; ///< of the Secret; empty: the node itself knows it
  std::string hash;          ///< of user and password; for who keeps a record
};

/// Identifies a ServiceAccount in `image_access`, by a name that no Secret can have. It has no user or password.
[[nodiscard]] pull_login account_login(const std::string& ns, const std::string& name, const std::string& uid);

/// Names in the pod's imagePullSecrets, to which admission has added those of its service account.
[[nodiscard]] std::vector<std::string> pull_secret_names(corev1::pod pod);

/// Users that Secrets of the types kubernetes.io/dockerconfigjson and dockercfg have for the registry of an image, the
/// most exact ones first.
[[nodiscard]] std::vector<pull_login> pull_logins(const std::vector<const api::object*>& secrets,
                                                  std::string_view image);

} // namespace troupe::policies::node
