#pragma once
#include <string>
#include <string_view>
#include <vector>

/// Users and passwords of registries, as docker's files have them and as Kubernetes chooses between them.
namespace troupe::policies::oci {

struct registry_login {
  std::string place; ///< "host[:port][/path]"; parts of the host may have wildcards: "*.example.com"
  std::string user, password;
  std::size_t source = 0; ///< for who puts several documents together
  friend bool operator==(const registry_login&, const registry_login&) = default;
};

enum class login_file {
  config_json, ///< ~/.docker/config.json and Secrets of the type kubernetes.io/dockerconfigjson
  dockercfg    ///< ~/.dockercfg and kubernetes.io/dockercfg: the same without `auths` around it
};
/// None if it is not such a document; entries that say nothing are left out.
[[nodiscard]] std::vector<registry_login> parse_logins(std::string_view json, login_file form);

/// Returns why `parse_logins` skips the document or one of its entries, or an empty string. It quotes no secret.
[[nodiscard]] std::string login_file_error(std::string_view json, login_file form);

/// Returns the name of a repository on the mirror with this API URL, without a default port.
[[nodiscard]] std::string name_on_mirror(std::string_view url, std::string_view repository);

/// Returns the most specific login for a repository on the mirror with this API URL, or null.
[[nodiscard]] const registry_login* mirror_login(const std::vector<registry_login>& all, std::string_view url,
                                                 std::string_view repository);

/// Whether a place covers an image's full name without tag, "docker.io/library/busybox".
[[nodiscard]] bool covers(std::string_view place, std::string_view image);

/// Those that may open an image, the longest places first. A place is no pattern for paths: it covers what begins with
/// it.
[[nodiscard]] std::vector<registry_login> logins_for(std::vector<registry_login> all, std::string_view image);

} // namespace troupe::policies::oci
