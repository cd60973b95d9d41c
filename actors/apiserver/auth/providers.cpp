#include "actors/apiserver/auth/providers.hpp"
#include "net/certificates/digest.hpp"
#include "policies/apiserver/authentication/issuer_claim.hpp"
#include "policies/apiserver/authentication/reviews.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::apiserver {

namespace {

namespace authentication = policies::authentication;

constexpr auto provider_timeout = std::chrono::seconds(10);
/// Anybody can send tokens that no key fits, and a key that was withdrawn must not count for long.
constexpr auto keys_age_min = std::chrono::seconds(5), keys_age_max = std::chrono::seconds(600);
constexpr auto complaint_period = std::chrono::seconds(1);
constexpr std::size_t answers_max = 4096, questions_max = 256;

user as_sender(const authentication::user& who) { return {who.name, who.uid, who.groups, who.extra}; }

api::json::value document_in(const outbound::answer& got) {
  boost::system::error_code unreadable;
  return got.status == 200 || got.status == 201 ? api::json::parse(got.body, unreadable) : nullptr;
}

} // namespace

void provider_client::fetch(const authentication::issuer& of, std::string_view url,
                            std::function<void(api::json::value)> then) {
  outbound::call asked{{.url = std::string(url), .authorities = std::string(of.authorities())},
                       {.target = "", .fields = {{"Accept", "application/json"}}, .timeout = provider_timeout}};
  with_.send(std::move(asked), [&of, then = std::move(then)](const outbound::answer& got) {
    if (auto ok = got.success(); !ok)
      spdlog::warn("oidc: provider_failed issuer={} error=\"{}\"", of.url(), ok.error());
    then(document_in(got));
  });
}

void provider_client::read_keys(const authentication::issuer& of, std::function<void()> then) {
  auto& known = keys_[of.url()];
  known.waiting.push_back(std::move(then));
  if (known.waiting.size() > 1) return;
  // The keys that there are go on to count while the provider is away.
  auto take = [this, &known, &of](const api::json::value& set) {
    if (api::array_at(set, {"keys"}))
      known.keys = net::certificates::published_keys(set);
    else
      with_.problems.record(
          {"OIDCKeysUnavailable", std::string(of.url()), "cannot read the issuer's signing keys",
           "Check that this node can reach the issuer, and that it serves a valid discovery document and key set."});
    known.asked = with_.now();
    for (auto& each : std::exchange(known.waiting, {}))
      each();
  };
  fetch(of, of.discovery_url(), [this, &of, take](const api::json::value& about) {
    const auto where = api::string_at(about, {"jwks_uri"});
    if (api::string_at(about, {"issuer"}) == of.url() && where.starts_with("https://")) return fetch(of, where, take);
    if (!about.is_null())
      spdlog::warn("oidc: wrong_discovery issuer={} named={} keys={}", of.url(), api::string_at(about, {"issuer"}),
                   where);
    take(nullptr);
  });
}

void provider_client::identify(std::string_view token, const on_user& then) {
  auto conclude = [then](const tl::expected<authentication::user, std::string>& found) { then(found.map(as_sender)); };
  const auto text = std::make_shared<const std::string>(token);
  const auto parts = net::certificates::split_token(*text);
  const auto claims = (parts ? parts->claims() : std::nullopt).value_or(api::json::object());
  const auto issuer_url = authentication::issuer_url_of(api::string_at(claims, {"iss"}));
  const auto from = std::ranges::find(whom_->issuers, issuer_url, &authentication::issuer::url);
  if (from == whom_->issuers.end()) {
    if (!whom_->of_tokens) return then(tl::unexpected<std::string>("invalid bearer token"));
    return review(*whom_->of_tokens, authentication::token_review(token, whom_->of_tokens->version),
                  [conclude](auto& got) { conclude(got.success().and_then(authentication::reviewed_user)); });
  }
  auto& known = keys_[from->url()];
  auto is_signed = [this, &known, text, parts] { return known.keys.have_signed(*parts, whom_->algorithms); };
  auto judge = [=, this, &known](bool genuine) {
    const auto found =
        genuine ? from->user_of(claims, with_.now()) : tl::unexpected<std::string>("oidc: failed to verify signature");
    // The sender is told nothing. Anybody can send tokens, so the log gets a sample of the reasons.
    if (!found && with_.now() - known.complained >= complaint_period) {
      known.complained = with_.now();
      spdlog::warn("oidc: token_refused issuer={} why={}", from->url(),
                   api::json::serialize(api::json::value(found.error())));
    }
    conclude(found);
  };
  const auto age = with_.now() - known.asked;
  const bool genuine = is_signed();
  if (genuine && age > keys_age_max && known.waiting.empty()) read_keys(*from, [] {});
  if (genuine || age < keys_age_min || known.waiting.size() >= answers_max) return judge(genuine);
  read_keys(*from, [=] { judge(is_signed()); });
}

void provider_client::authorize(const policies::authorization::attributes& wanted, const user& who,
                                const std::function<void(const policies::authorization::verdict&)>& then) {
  const auto& webhook = whom_->of_access.value();
  review(webhook, authentication::access_review(wanted, who.extra, webhook.version),
         [then](const outbound::answer& got) {
           const auto body = got.success();
           then(body ? authentication::reviewed_access(*body)
                     : policies::authorization::verdict{.reason = "the authorization webhook did not respond"});
         });
}

void provider_client::review(const authentication::review_webhook& webhook, std::string question, on_answer then) {
  const auto key = net::certificates::sha256(question);
  if (answers_.size() >= answers_max) std::erase_if(answers_, [](auto& each) { return each.second.waiting.empty(); });
  auto& entry = answers_[key];
  if (entry.until > with_.now()) return then(outbound::answer(entry.answer));
  if (entry.waiting.empty() && open_ >= questions_max) return then({0, "too many webhook requests are in progress"});
  entry.waiting.push_back(std::move(then));
  if (entry.waiting.size() > 1) return;
  auto asked = outbound::review(webhook.to, std::move(question), provider_timeout);
  asked.request.target.clear();
  if (!webhook.token.empty()) asked.request.fields.add("Authorization", "Bearer " + webhook.token);
  ++open_;
  with_.send(std::move(asked), [this, &webhook, &entry](const outbound::answer& got) {
    --open_;
    const auto said = document_in(got);
    const bool consent = api::bool_at(said, {"status", "allowed"}) || api::bool_at(said, {"status", "authenticated"});
    if (auto ok = got.success(); !ok) spdlog::warn("apiserver: review_failed error=\"{}\"", ok.error());
    if (said.is_null())
      with_.problems.record({"AuthWebhookFailed", webhook.to.text(),
                             "a request was denied because the webhook sent no valid response",
                             "Check that the webhook runs and that this node can reach it."});
    entry.answer = got;
    entry.until = with_.now() + (said.is_null() ? api::duration()
                                 : consent      ? webhook.keep_consent
                                                : webhook.keep_refusal);
    for (auto& each : std::exchange(entry.waiting, {}))
      each(got);
  });
}

} // namespace troupe::actors::apiserver
