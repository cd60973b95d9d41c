#include "actors/apiserver/auth/providers.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/apiserver/authentication/issuer.hpp"
#include "policies/apiserver/authentication/reviews.hpp"
#include "policies/framework/health/problems/auth_webhook_failed.hpp"
#include "policies/framework/health/problems/oidc_keys_unavailable.hpp"
#include "policies/text/digest.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::apiserver {

namespace {

namespace authentication = policies::authentication;

constexpr auto provider_timeout = std::chrono::seconds(10);
/// Anybody can send tokens that no key fits, and a key that was withdrawn must not count for long.
constexpr auto keys_age_min = std::chrono::seconds(5), keys_age_max = std::chrono::seconds(600);
constexpr auto complaint_period = std::chrono::seconds(1);
constexpr std::size_t answers_max = 4096, questions_max = 256, cached_bytes_max = 32 << 10;

user as_sender(const authentication::user& who) { return {who.name, who.uid, who.groups, who.extra}; }

api::json::value document_in(const outbound::answer& got) {
  return got.status == 200 || got.status == 201 ? api::parse_or_null(got.body) : nullptr;
}

} // namespace

task<api::json::value> provider_client::fetch(const authentication::issuer& of, std::string_view url) {
  outbound::call request{{.url = std::string(url), .authorities = std::string(of.authorities())},
                         {.target = "", .fields = {{"Accept", "application/json"}}, .timeout = provider_timeout}};
  const auto response = co_await remote_.send(std::move(request));
  if (auto ok = response.success(); !ok)
    spdlog::warn("oidc: provider_failed issuer={} error=\"{}\"", of.url(), ok.error());
  co_return document_in(response);
}

task<> provider_client::await_keys(const authentication::issuer& of) {
  auto& waiting = keys_[of.url()].waiting;
  completion<> loaded;
  waiting.emplace_back(loaded.callback());
  if (waiting.size() == 1) start_task(read_keys(of));
  co_await loaded;
}

task<> provider_client::read_keys(const authentication::issuer& of) {
  const auto discovery_url = of.discovery_url();
  const auto discovery = co_await fetch(of, discovery_url);
  const auto issuer = api::string_at(discovery, {"issuer"}), url = api::string_at(discovery, {"jwks_uri"});
  api::json::value key_set;
  if (issuer == of.url() && url.starts_with("https://"))
    key_set = co_await fetch(of, url);
  else if (!discovery.is_null())
    spdlog::warn("oidc: wrong_discovery issuer={} named={} keys={}", of.url(), issuer, url);
  auto& known = keys_[of.url()];
  // The known keys stay valid while the provider is unreachable.
  if (api::array_at(key_set, {"keys"}))
    known.keys = net::certificates::published_keys(key_set);
  else
    health::reporter(*env_.self())
        .record(health::oidc_keys_unavailable, of.url(), "cannot read the issuer's signing keys");
  known.asked = env_.now();
  for (auto& each : std::exchange(known.waiting, {}))
    each();
}

task<error_or<user>> provider_client::identify(std::string_view token) {
  const auto parts = net::certificates::split_token(token);
  const auto claims = (parts ? parts->claims() : std::nullopt).value_or(api::json::object());
  const auto issuer_url = authentication::issuer_url_of(api::string_at(claims, {"iss"}));
  const auto from = std::ranges::find(whom_->issuers, issuer_url, &authentication::issuer::url);
  if (from == whom_->issuers.end()) {
    if (!whom_->of_tokens) co_return failure("invalid bearer token");
    const auto& webhook = whom_->of_tokens.value();
    const auto response = co_await review(webhook, authentication::token_review(token, webhook.version));
    co_return response.success().and_then(authentication::reviewed_user).map(as_sender);
  }
  auto& known = keys_[from->url()]; // Entries are never removed.
  const auto age = env_.now() - known.asked;
  bool is_signed = known.keys.have_signed(parts.value(), whom_->algorithms);
  if (is_signed && age > keys_age_max && known.waiting.empty()) start_task(await_keys(*from));
  if (!is_signed && age >= keys_age_min && known.waiting.size() < answers_max) {
    co_await await_keys(*from);
    is_signed = known.keys.have_signed(parts.value(), whom_->algorithms);
  }
  const auto found = is_signed ? from->user_of(claims, env_.now()) : failure("oidc: failed to verify signature");
  // The client does not learn the reason. Any client can send tokens, so the log gets only a sample.
  if (!found && env_.now() - known.complained >= complaint_period) {
    known.complained = env_.now();
    spdlog::warn("oidc: token_refused issuer={} why={}", from->url(),
                 api::json::serialize(api::json::value(found.error().message())));
  }
  co_return found.map(as_sender);
}

task<policies::authorization::verdict> provider_client::authorize(const policies::authorization::attributes& wanted,
                                                                  const user& who) {
  const auto& webhook = whom_->of_access.value();
  const auto response = co_await review(webhook, authentication::access_review(wanted, who.extra, webhook.version));
  if (const auto body = response.success()) co_return authentication::reviewed_access(*body);
  co_return policies::authorization::verdict{.reason = "the authorization webhook did not respond"};
}

task<outbound::answer> provider_client::review(const authentication::review_webhook& webhook, std::string body) {
  if (answers_.size() >= answers_max) std::erase_if(answers_, [](auto& each) { return each.second.waiting.empty(); });
  auto& entry = answers_[text::sha256_hex(body)];
  if (entry.until > env_.now()) co_return entry.answer;
  if (entry.waiting.empty() && open_ >= questions_max)
    co_return outbound::answer{0, "too many webhook requests are in progress"};
  completion<outbound::answer> reviewed;
  entry.waiting.emplace_back(reviewed.callback());
  if (entry.waiting.size() == 1) start_task(send_review(webhook, std::move(body), entry));
  auto response = co_await reviewed;
  co_return response;
}

/// `entry` is not removed while callers wait for it.
task<> provider_client::send_review(const authentication::review_webhook& webhook, std::string body,
                                    remembered& entry) {
  auto request = outbound::review(webhook.to, std::move(body), provider_timeout);
  request.request.target.clear();
  if (!webhook.token.empty()) request.request.fields.add("Authorization", "Bearer " + webhook.token);
  ++open_;
  const auto response = co_await remote_.send(std::move(request));
  --open_;
  const auto result = document_in(response);
  const bool allowed = api::bool_at(result, {"status", "allowed"}) || api::bool_at(result, {"status", "authenticated"});
  if (auto ok = response.success(); !ok) spdlog::warn("apiserver: review_failed error=\"{}\"", ok.error());
  if (result.is_null())
    health::reporter(*env_.self())
        .record(health::auth_webhook_failed, webhook.to.text(),
                "a request was denied because the webhook sent no valid response");
  if (!result.is_null()) {
    // Webhooks often repeat the request, whose selectors a client can make very long.
    api::json::object cached;
    if (const auto* status = api::find(result, {"status"})) cached["status"] = *status;
    if (auto encoded = api::json::serialize(cached); encoded.size() <= cached_bytes_max) {
      entry.answer = {response.status, std::move(encoded)};
      entry.until = env_.now() + (allowed ? webhook.keep_consent : webhook.keep_refusal);
    }
  }
  for (auto& each : std::exchange(entry.waiting, {}))
    each(response);
}

} // namespace troupe::actors::apiserver
