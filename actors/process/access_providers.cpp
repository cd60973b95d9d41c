#include "actors/process/access_providers.hpp"
#include "actors/framework/settings/table.hpp"
#include "net/user_files/text_file.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

namespace authentication = policies::authentication;

error_or<authentication::review_webhook> read_review_webhook(const apiserver::review_webhook_options& c,
                                                             const webhook_reader& read_kubeconfig) {
  auto webhook = read_kubeconfig(c.file);
  if (!webhook) return webhook;
  const auto consent = units::parse(c.allowed_ttl, settings::up_to_a_week),
             refusal = units::parse(c.denied_ttl.empty() ? c.allowed_ttl : c.denied_ttl, settings::up_to_a_week);
  if (!consent || !refusal) return failure("a webhook's cache TTL must be a duration such as 30s");
  webhook->version = c.version;
  webhook->keep_consent = std::chrono::milliseconds(*consent / units::millisecond);
  webhook->keep_refusal = std::chrono::milliseconds(*refusal / units::millisecond);
  return webhook;
}

error_or<std::vector<authentication::issuer>> issuers_of(const apiserver::access_options& c) {
  const bool by_flags = !c.issuer_url.empty() || !c.client_id.empty();
  if (!c.configuration_file.empty()) {
    if (by_flags) return failure("--authentication-config cannot be used with the --oidc flags");
    return net::user_files::read_text(c.configuration_file)
        .and_then(authentication::read_issuers)
        .map_error([&](auto&& why) {
          return fmt::format("the authentication configuration {}: {}", c.configuration_file, why);
        });
  }
  if (!by_flags) return {};
  const auto authorities = c.ca_file.empty() ? error_or<std::string>() : net::user_files::read_pem(c.ca_file);
  if (!authorities) return failure("--oidc-ca-file " + authorities.error().message());
  return authentication::issuer_of({c.issuer_url, c.client_id, c.username_claim, c.username_prefix, c.groups_claim,
                                    c.groups_prefix, c.required_claims},
                                   *authorities)
      .map([](auto one) { return std::vector{std::move(one)}; });
}

} // namespace

error_or<std::shared_ptr<const authentication::providers>>
read_access_providers(const apiserver::access_options& c, const webhook_reader& read_kubeconfig) {
  auto issuers = issuers_of(c);
  if (!issuers) return tl::make_unexpected(issuers.error());
  auto out = std::make_shared<authentication::providers>(std::move(*issuers), c.signing_algorithms);
  if (!c.issuer_url.empty() && out->algorithms.empty()) out->algorithms = {"RS256"};
  for (auto [given, read] :
       {std::pair(&c.authentication, &out->of_tokens), std::pair(&c.authorization, &out->of_access)}) {
    if (given->file.empty()) continue;
    auto webhook = read_review_webhook(*given, read_kubeconfig);
    if (!webhook) return tl::make_unexpected(webhook.error());
    *read = std::move(*webhook);
  }
  if (out->issuers.empty() && !out->of_tokens && !out->of_access) return nullptr;
  return out;
}

} // namespace troupe::actors::cluster
