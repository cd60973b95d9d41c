#include "tools/troupe/access_providers.hpp"
#include "policies/apiserver/admission/optional_plugins.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/address_span.hpp"
#include "tools/client/endpoint.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/flag_group.hpp"
#include <fmt/format.h>

namespace troupe::tools {

namespace {

namespace authentication = policies::authentication;

std::optional<api::duration> time_to_keep(const std::string& text) {
  if (text == "0") return api::duration();
  const auto ms = policies::chaos::read_duration(text);
  return ms ? std::optional(api::duration(std::chrono::milliseconds(*ms))) : std::nullopt;
}

tl::expected<authentication::review_webhook, std::string>
read_review_webhook(const actors::cluster::review_webhook_config& c) {
  const auto server = resolve({.kubeconfig = c.file, .credential_plugins = false});
  if (!server) return tl::make_unexpected(fmt::format("the webhook's kubeconfig {}: {}", c.file, server.error()));
  if (!server->tls) return tl::make_unexpected(fmt::format("the server of {} must begin with https://", c.file));
  const auto consent = time_to_keep(c.keep_consent),
             refusal = time_to_keep(c.keep_refusal.empty() ? c.keep_consent : c.keep_refusal);
  if (!consent || !refusal) return tl::make_unexpected("a webhook's cache TTL must be a duration such as 30s");
  return authentication::review_webhook{{.url = server->url(),
                                         .authorities = server->ca_pem,
                                         .unverified = !server->verify,
                                         .certificate = server->certificate_pem,
                                         .key = server->key_pem},
                                        server->token,
                                        c.version,
                                        *consent,
                                        *refusal};
}

tl::expected<std::vector<authentication::issuer>, std::string> issuers_of(const actors::cluster::access_config& c) {
  const bool by_flags = !c.issuer_url.empty() || !c.client_id.empty();
  if (!c.configuration_file.empty()) {
    if (by_flags) return tl::make_unexpected("--authentication-config cannot be used with the --oidc flags");
    return read_text(c.configuration_file).and_then(authentication::read_issuers).map_error([&](auto&& why) {
      return fmt::format("the authentication configuration {}: {}", c.configuration_file, why);
    });
  }
  if (!by_flags) return {};
  const auto authorities = c.ca_file.empty() ? tl::expected<std::string, std::string>() : read_pem(c.ca_file);
  if (!authorities) return tl::make_unexpected("--oidc-ca-file " + authorities.error());
  return authentication::issuer_of({c.issuer_url, c.client_id, c.username_claim, c.username_prefix, c.groups_claim,
                                    c.groups_prefix, c.required_claims},
                                   *authorities)
      .map([](auto one) { return std::vector{std::move(one)}; });
}

/// k3s passes the flag of kube-apiserver as --kube-apiserver-arg=enable-admission-plugins=NAMES.
void declare_admission_plugins(CLI::App& app, std::vector<std::string>& enabled) {
  const flag_group admission(app, "Admission (use the same values on all control-plane nodes)");
  auto declare = [&](const std::string& flag, const std::string& prefix, const std::string& help) {
    auto enable = [&enabled, flag, prefix](const std::vector<std::string>& values) {
      for (std::string_view value : values) {
        if (!value.starts_with(prefix)) throw CLI::ValidationError(flag, "only " + prefix + "NAMES is supported");
        for (auto name : policies::services::comma_separated(value.substr(prefix.size()))) {
          if (auto error = policies::admission::plugin_name_error(name); !error.empty())
            throw CLI::ValidationError(flag, error);
          enabled.emplace_back(name);
        }
      }
    };
    admission.add_function<std::vector<std::string>>(flag, prefix + "NAMES", enable, help);
  };
  declare("--enable-admission-plugins", "",
          "Comma-separated admission plugins to enable; DenyServiceExternalIPs is the only optional one");
  declare("--kube-apiserver-arg", "enable-admission-plugins=", "The k3s spelling of --enable-admission-plugins");
}

} // namespace

void declare_access_providers(CLI::App& app, actors::cluster::access_config& c) {
  declare_admission_plugins(app, c.admission_plugins);
  const flag_group oidc(app, "OpenID Connect");
  oidc.add("--authentication-config", "FILE", c.configuration_file,
           "AuthenticationConfiguration file with one or more providers; replaces the --oidc flags");
  oidc.add("--oidc-issuer-url", "URL", c.issuer_url, "URL of the provider, such as https://login.example.com");
  oidc.add("--oidc-client-id", "ID", c.client_id, "Audience that tokens must have");
  oidc.add("--oidc-ca-file", "FILE", c.ca_file, "CA bundle to verify the provider (default: the system CAs)");
  oidc.add("--oidc-username-claim", "CLAIM", c.username_claim, "Claim that holds the username")->capture_default_str();
  oidc.add("--oidc-username-prefix", "PREFIX", c.username_prefix,
           "Prefix for usernames, or - for none (default: ISSUER#, or none for the email claim)");
  oidc.add("--oidc-groups-claim", "CLAIM", c.groups_claim, "Claim that holds the user's groups");
  oidc.add("--oidc-groups-prefix", "PREFIX", c.groups_prefix, "Prefix for group names, such as oidc:");
  oidc.add("--oidc-required-claim", "KEY=VALUE", c.required_claims, "Claim that every token must have")->delimiter(',');
  oidc.add("--oidc-signing-algs", "ALGORITHM", c.signing_algorithms, "Accepted signing algorithms (default: RS256)")
      ->delimiter(',')
      ->check(CLI::IsMember({"RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"}));

  const flag_group webhooks(app, "Authentication and authorization webhooks");
  auto add_version = [&](const std::string& flag, std::string& to, const std::string& kind) {
    webhooks.add(flag, "VERSION", to, fmt::format("API version of the {} requests", kind))
        ->check(CLI::IsMember({"v1", "v1beta1"}))
        ->capture_default_str();
  };
  auto add_ttl = [&](const std::string& flag, std::string& to, const std::string& responses) {
    webhooks.add(flag, "DURATION", to, fmt::format("How long to cache {} responses", responses))->capture_default_str();
  };
  webhooks.add("--authentication-token-webhook-config-file", "FILE", c.tokens.file,
               "Kubeconfig of a webhook that authenticates bearer tokens");
  add_version("--authentication-token-webhook-version", c.tokens.version, "TokenReview");
  add_ttl("--authentication-token-webhook-cache-ttl", c.tokens.keep_consent, "authentication");
  webhooks.add("--authorization-webhook-config-file", "FILE", c.rights.file,
               "Kubeconfig of a webhook that authorizes requests that RBAC does not allow");
  add_version("--authorization-webhook-version", c.rights.version, "SubjectAccessReview");
  add_ttl("--authorization-webhook-cache-authorized-ttl", c.rights.keep_consent, "\"allowed\"");
  add_ttl("--authorization-webhook-cache-unauthorized-ttl", c.rights.keep_refusal, "\"denied\"");
}

tl::expected<std::shared_ptr<const authentication::providers>, std::string>
read_access_providers(const actors::cluster::access_config& c) {
  auto issuers = issuers_of(c);
  if (!issuers) return tl::make_unexpected(issuers.error());
  auto out = std::make_shared<authentication::providers>(std::move(*issuers), c.signing_algorithms);
  if (!c.issuer_url.empty() && out->algorithms.empty()) out->algorithms = {"RS256"};
  for (auto [given, read] : {std::pair(&c.tokens, &out->of_tokens), std::pair(&c.rights, &out->of_access)}) {
    if (given->file.empty()) continue;
    auto webhook = read_review_webhook(*given);
    if (!webhook) return tl::make_unexpected(webhook.error());
    *read = std::move(*webhook);
  }
  if (out->issuers.empty() && !out->of_tokens && !out->of_access) return nullptr;
  return out;
}

} // namespace troupe::tools
