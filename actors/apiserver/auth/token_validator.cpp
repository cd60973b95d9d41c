#include "actors/apiserver/auth/token_validator.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/api/legacy_token.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/framework/health/problems/token_use_not_recorded.hpp"
#include "policies/text/base64.hpp"

namespace troupe::actors::apiserver {

namespace {

/// A token stays valid this long after its object's deletionTimestamp, so that a terminating pod can still use it.
constexpr auto leeway = std::chrono::seconds(60);

bool exists(const object_handle& object, std::string_view uid, api::time_point now) {
  if (!object || object->uid() != uid) return false;
  auto deleted = api::parse_time(api::string_at(object->metadata(), {"deletionTimestamp"}));
  return !deleted || *deleted + leeway > now;
}

bool holds_token(const object_handle& secret, const token_identity& token) {
  if (!secret || secret->deleting()) return false;
  if (!api::string_at(secret->labels(), {policies::controllers::invalid_since_label}).empty()) return false;
  return troupe::text::decode_base64(corev1::secret(*secret).data()["token"]) == token.kept;
}

} // namespace

/// Updates the label at most once a day. The controller manager uses it to find unused tokens.
void token_validator::record_use(const api::object& secret) {
  auto today = policies::controllers::date_of(env_.now());
  if (api::string_at(secret.labels(), {policies::controllers::last_used_label}) == today) return;
  api::json::object patch{
      {"metadata", {{"labels", {{policies::controllers::last_used_label, today}}}, {"uid", secret.uid()}}}};
  auto who = component("system:apiserver");
  who.groups.emplace_back("system:masters");
  const auto report = [this, subject = "secrets/" + secret.key().text()](std::string_view error) {
    health::reporter(*env_.self())
        .record(health::token_use_not_recorded, subject, "cannot label the token as used: " + std::string(error));
  };
  client(env_.core(), env_.self(), env_.config().store_timeout, std::move(who))
      .secrets()
      .merge_patch(secret.ns(), secret.name(), patch)
      .then(
          [report](const shared<reply>& response) {
            if (!response->ok() && response->code != 404) report(response->message());
          },
          [report](caf::error& error) { report(text_of(error)); });
}

api::status token_unknown() { return api::service_unavailable("the token cannot be verified yet; retry in a moment"); }

task<token_state> token_validator::identify(const policies::authentication::bootstrap_token& token, user& who) {
  const auto& secrets = caches_["secrets"];
  if (!secrets) co_return token_state::unknown;
  const api::object_key key{"kube-system", token.secret_name()};
  const auto secret = co_await caches_.get(secrets, key.ns, key.name, 0).or_error();
  if (!secret) co_return token_state::unknown;
  const auto found = *secret ? policies::authentication::bootstrap_user_of(token, **secret, env_.now()) : std::nullopt;
  if (!found) co_return token_state::revoked;
  who = {found->name, "", found->groups, {}};
  co_return token_state::valid;
}

task<token_state> token_validator::validate(const token_identity& token) {
  const auto& accounts = caches_["serviceaccounts"];
  if (!accounts) co_return token_state::unknown;
  const auto account = co_await caches_.get(accounts, token.ns, token.service_account, 0).or_error();
  if (!account) co_return token_state::unknown;
  if (!exists(*account, token.service_account_uid, env_.now())) co_return token_state::revoked;
  if (token.bound_name.empty()) co_return token_state::valid;

  const auto& cache = caches_[token.bound_type];
  if (!cache) co_return token_state::unknown;
  const auto ns = token.bound_type == "nodes" ? std::string() : token.ns;
  const auto bound = co_await caches_.get(cache, ns, token.bound_name, 0).or_error();
  if (!bound) co_return token_state::unknown;
  const bool is_legacy = !token.kept.empty();
  if (!(is_legacy ? holds_token(*bound, token) : exists(*bound, token.bound_uid, env_.now())))
    co_return token_state::revoked;
  if (is_legacy) record_use(**bound);
  co_return token_state::valid;
}

} // namespace troupe::actors::apiserver
