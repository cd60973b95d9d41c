#include "tools/troupe/access_providers.hpp"
#include "policies/chaos/scenario.hpp"
#include "tools/bench/kubeconfig.hpp"
#include "tools/options/text_file.hpp"
#include <CLI/CLI.hpp>
#include <filesystem>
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
  const auto server = read_text(c.file).and_then([&](const std::string& text) {
    return bench::parse_kubeconfig(text, "", std::filesystem::path(c.file).parent_path(),
                                   [](const std::string& path) { return read_bytes(path); });
  });
  if (!server) return tl::make_unexpected(fmt::format("the webhook's kubeconfig {}: {}", c.file, server.error()));
  if (!server->tls) return tl::make_unexpected(fmt::format("the server of {} must begin with https://", c.file));
  const auto consent = time_to_keep(c.keep_consent),
             refusal = time_to_keep(c.keep_refusal.empty() ? c.keep_consent : c.keep_refusal);
  if (!consent || !refusal) return tl::make_unexpected("a webhook's cache-ttl is no duration such as 30s");
  return authentication::review_webhook{{.url = fmt::format("https://{}{}", server->authority(), server->path),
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
    if (by_flags) return tl::make_unexpected("--authentication-config and the flags --oidc-… exclude each other");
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
      .map([](auto&& one) { return std::vector{std::move(one)}; });
}

} // namespace

void declare_access_providers(CLI::App& app, actors::cluster::access_config& c) {
  auto add = [&](const std::string& name, auto& to, const char* help) {
    auto variable = "TROUPE_" + name;
    for (auto& letter : variable)
      letter = letter == '-' ? '_' : static_cast<char>(std::toupper(letter));
    return app.add_option("--" + name, to, help)->envname(variable)->group("Users and rights from other servers");
  };
  add("authentication-config", c.configuration_file, "OpenID Connect providers, as an AuthenticationConfiguration");
  add("oidc-issuer-url", c.issuer_url, "one provider, as https://login.example.com");
  add("oidc-client-id", c.client_id, "the audience that its tokens must have");
  add("oidc-ca-file", c.ca_file, "authorities of its certificate (default: the system's)");
  add("oidc-username-claim", c.username_claim, "the claim with the user's name")->capture_default_str();
  add("oidc-username-prefix", c.username_prefix,
      "before that name; - for nothing (default: ISSUER#, but not for email)");
  add("oidc-groups-claim", c.groups_claim, "the claim with the user's groups");
  add("oidc-groups-prefix", c.groups_prefix, "before each of them, as oidc:");
  add("oidc-required-claim", c.required_claims, "KEY=VALUE that each token must have")->delimiter(',');
  add("oidc-signing-algs", c.signing_algorithms, "that tokens may be signed with (default: RS256)")
      ->delimiter(',')
      ->check(CLI::IsMember({"RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"}));
  auto version = [&](const std::string& name, std::string& to) {
    add(name, to, "of the reviews that it is sent")->check(CLI::IsMember({"v1", "v1beta1"}))->capture_default_str();
  };
  add("authentication-token-webhook-config-file", c.tokens.file, "kubeconfig of a server that knows other tokens");
  version("authentication-token-webhook-version", c.tokens.version);
  add("authentication-token-webhook-cache-ttl", c.tokens.keep_consent, "how long its answers count")
      ->capture_default_str();
  add("authorization-webhook-config-file", c.rights.file, "kubeconfig of a server that is asked where no role allows");
  version("authorization-webhook-version", c.rights.version);
  add("authorization-webhook-cache-authorized-ttl", c.rights.keep_consent, "how long its yes counts")
      ->capture_default_str();
  add("authorization-webhook-cache-unauthorized-ttl", c.rights.keep_refusal, "how long its no counts")
      ->capture_default_str();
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
