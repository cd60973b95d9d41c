#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Users and passwords of registries, as docker's files have them and as Kubernetes chooses between them.
namespace troupe::policies::oci {

struct registry_login {
  std::string place;          ///< "host[:port][/path]"; parts of the host may have wildcards: "*.example.com"
  std::string user, password; ///< Without a user, the password is an identity token, as in containerd.
  std::size_t source = 0;     ///< for who puts several documents together
  friend bool operator==(const registry_login&, const registry_login&) = default;
};

enum class login_file {
  config_json, ///< ~/.docker/config.json and Secrets of the type kubernetes.io/dockerconfigjson
  dockercfg    ///< ~/.dockercfg and kubernetes.io/dockercfg: the same without `auths` around it
};
/// None if it is not such a document; entries that say nothing are left out.
[[nodiscard]] std::vector<registry_login> parse_logins(std::string_view json, login_file form);

/// Fails if `parse_logins` skips the document or one of its entries. It quotes no secret.
[[nodiscard]] error_or<> check_login_file(std::string_view json, login_file form);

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

// Programs that know users of registries, as those of clouds: the kubelet's credential provider plugins.

/// The `tokenAttributes` of a provider that receives the ServiceAccount token of a pod.
struct token_attributes {
  std::string audience{};
  bool caches_by_token = false; ///< Otherwise the pods of a ServiceAccount share responses.
  bool requires_account = false;
  std::vector<std::string> required_annotations{}, optional_annotations{};
};

/// What one provider receives about a pod's ServiceAccount.
struct provider_token {
  std::string token{};
  std::map<std::string, std::string> annotations{};
};

/// The ServiceAccount for which an image is pulled. Without a name, the node itself pulls the image.
struct pull_account {
  std::string ns{}, name{}, uid{};
  std::map<std::string, provider_token> tokens{}; ///< By provider. One that needs a token and has none does not run.
};

struct credential_provider {
  std::string name;        ///< of the program
  std::string api_version; ///< that it speaks
  std::vector<std::string> images, args;
  std::vector<std::pair<std::string, std::string>> env;
  std::int64_t cache_seconds = 0; ///< where the answer says nothing
  std::optional<token_attributes> token{};
};
/// A CredentialProviderConfig. The error is a sentence.
[[nodiscard]] error_or<std::vector<credential_provider>> parse_credential_providers(const api::json::object& config);

/// Whether it is asked about an image, by its name without tag.
[[nodiscard]] bool knows_image(const credential_provider& p, std::string_view image);
/// Returns the annotations of a ServiceAccount that a provider receives. The error is a missing required key.
[[nodiscard]] error_or<std::map<std::string, std::string>>
provider_annotations(const token_attributes& attributes, const api::json::object& service_account);
/// Whether the provider runs for this ServiceAccount, or for the lack of one.
[[nodiscard]] bool serves_account(const credential_provider& p, const pull_account& account);
/// Returns null if the provider receives no token.
[[nodiscard]] const provider_token* token_for(const credential_provider& p, const pull_account& account);
/// Pulls share cached responses only if this value is equal. It is empty if the provider receives no token.
[[nodiscard]] std::string cache_owner(const credential_provider& p, const pull_account& account);
/// Returns the provider's standard input.
[[nodiscard]] std::string provider_request(const credential_provider& p, std::string_view image,
                                           const provider_token* sent = nullptr);

struct provider_answer {
  std::vector<registry_login> logins;
  std::string valid_for; ///< an image, a registry, or empty: everything
  std::int64_t cache_seconds = 0;
};
[[nodiscard]] error_or<provider_answer> parse_provider_answer(const credential_provider& p, std::string_view image,
                                                              std::string_view output,
                                                              const provider_token* sent = nullptr);

} // namespace troupe::policies::oci
