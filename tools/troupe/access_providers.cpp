#include "tools/troupe/access_providers.hpp"
#include "tools/client/endpoint.hpp"
#include "tools/options/text_file.hpp"
#include <fmt/format.h>

namespace troupe::tools {

namespace {

namespace authentication = policies::authentication;

tl::expected<authentication::review_webhook, std::string>
read_review_webhook(const actors::apiserver::review_webhook_options& c) {
  const auto server = resolve({.kubeconfig = c.file, .credential_plugins = false});
  if (!server) return tl::make_unexpected(fmt::format("the webhook's kubeconfig {}: {}", c.file, server.error()));
  if (!server->tls) return tl::make_unexpected(fmt::format("the server of {} must begin with https://", c.file));
  const auto consent = actors::settings::parse_duration(c.allowed_ttl),
             refusal = actors::settings::parse_duration(c.denied_ttl.empty() ? c.allowed_ttl : c.denied_ttl);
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

tl::expected<std::vector<authentication::issuer>, std::string> issuers_of(const actors::apiserver::access_options& c) {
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

} // namespace

tl::expected<std::shared_ptr<const authentication::providers>, std::string>
read_access_providers(const actors::apiserver::access_options& c) {
  auto issuers = issuers_of(c);
  if (!issuers) return tl::make_unexpected(issuers.error());
  auto out = std::make_shared<authentication::providers>(std::move(*issuers), c.signing_algorithms);
  if (!c.issuer_url.empty() && out->algorithms.empty()) out->algorithms = {"RS256"};
  for (auto [given, read] :
       {std::pair(&c.authentication, &out->of_tokens), std::pair(&c.authorization, &out->of_access)}) {
    if (given->file.empty()) continue;
    auto webhook = read_review_webhook(*given);
    if (!webhook) return tl::make_unexpected(webhook.error());
    *read = std::move(*webhook);
  }
  if (out->issuers.empty() && !out->of_tokens && !out->of_access) return nullptr;
  return out;
}

} // namespace troupe::tools
