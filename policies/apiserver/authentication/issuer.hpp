#pragma once
#include "policies/api/cel/cel.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"
#include "policies/text/error.hpp"
#include <string_view>

/// Users whom others vouch for: OpenID Connect providers and webhooks.
namespace troupe::policies::authentication {

namespace json = api::json;
using admission::user;

/// An entry of `jwt` in an AuthenticationConfiguration: whose tokens count, and which user they stand for.
class issuer {
public:
  /// The error begins with the field that is wrong, below the entry.
  [[nodiscard]] static tl::expected<issuer, api::field_error> read(const json::object& declared);

  [[nodiscard]] std::string_view url() const noexcept { return api::string_at(declared_, {"issuer", "url"}); }
  [[nodiscard]] std::string discovery_url() const;
  /// PEM; empty: those of the host.
  [[nodiscard]] std::string_view authorities() const noexcept {
    return api::string_at(declared_, {"issuer", "certificateAuthority"});
  }

  /// From the claims of a token that one of its keys has signed; or why the token does not count.
  [[nodiscard]] error_or<user> user_of(const json::object& claims, api::time_point now) const;

private:
  [[nodiscard]] std::string objection(const json::value& claims, api::time_point now) const;
  [[nodiscard]] std::string broken_rule(std::string_view list, const json::value& about) const;
  /// The values that a mapping gives, with its prefix.
  [[nodiscard]] error_or<std::vector<std::string>> mapped(const json::object* mapping, const json::value& claims) const;
  [[nodiscard]] cel::result evaluate(std::string_view source, const json::value& about) const;

  json::object declared_;
  std::map<std::string, cel::program, std::less<>> programs_; ///< by their sources
};

/// An AuthenticationConfiguration of apiserver.config.k8s.io. The error has the line.
[[nodiscard]] error_or<std::vector<issuer>> read_issuers(std::string_view text);

/// What kube-apiserver's flags `--oidc-…` say.
struct oidc_flags {
  std::string issuer_url, client_id, username_claim = "sub", username_prefix, groups_claim, groups_prefix;
  std::vector<std::string> required_claims; ///< "key=value"
};
[[nodiscard]] error_or<issuer> issuer_of(const oidc_flags& flags, std::string_view authorities);

/// The issuer URL that a token's `iss` claim names. Google sometimes omits the scheme, and Kubernetes accepts that.
[[nodiscard]] constexpr std::string_view issuer_url_of(std::string_view iss) {
  return iss == "accounts.google.com" ? "https://accounts.google.com" : iss;
}

} // namespace troupe::policies::authentication
