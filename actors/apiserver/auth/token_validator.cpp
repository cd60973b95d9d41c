#include "actors/apiserver/auth/token_validator.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/api/legacy_token.hpp"
#include "policies/api/views/core_v1.hpp"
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
        .record({"TokenUseNotRecorded", subject, "cannot label the token as used: " + std::string(error),
                 "Allow updates of this Secret. A token that appears unused is eventually invalidated."});
  };
  auto self = caf::actor_cast<apiserver_actor>(env_.self());
  env_.self()
      ->request(self, env_.config().store_timeout, call_atom::value,
                merge_patch(who, {"", "v1", "secrets"}, secret.key(), patch))
      .then(
          [report](const shared<reply>& response) {
            if (!response->ok() && response->code != 404) report(response->message());
          },
          [report](caf::error& error) { report(text_of(error)); });
}

void token_validator::validate_bound_object(const token_identity& token, const on_state& then) {
  if (token.bound_name.empty()) return then(token_state::valid);
  auto& cache = caches_[token.bound_type];
  if (!cache) return then(token_state::unknown);
  auto ns = token.bound_type == "nodes" ? std::string{} : token.ns;
  caches_.get(cache, ns, token.bound_name, 0)
      .then(
          [=, this](const object_handle& found) {
            const bool kept = !token.kept.empty();
            if (!(kept ? holds_token(found, token) : exists(found, token.bound_uid, env_.now())))
              return then(token_state::revoked);
            if (kept) record_use(*found);
            then(token_state::valid);
          },
          [=](caf::error&) { then(token_state::unknown); });
}

api::status token_unknown() { return api::service_unavailable("the token cannot be verified yet; retry in a moment"); }

void token_validator::identify(const policies::authentication::bootstrap_token& token,
                               const std::function<void(token_state, const user&)>& then) {
  auto& secrets = caches_["secrets"];
  if (!secrets) return then(token_state::unknown, {});
  caches_.get(secrets, "kube-system", token.secret_name(), 0)
      .then(
          [=, this](const object_handle& secret) {
            const auto found =
                secret ? policies::authentication::bootstrap_user_of(token, *secret, env_.now()) : std::nullopt;
            if (!found) return then(token_state::revoked, {});
            then(token_state::valid, {found->name, "", found->groups, {}});
          },
          [=](caf::error&) { then(token_state::unknown, {}); });
}

void token_validator::validate(const token_identity& token, const on_state& then) {
  auto& accounts = caches_["serviceaccounts"];
  if (!accounts) return then(token_state::unknown);
  caches_.get(accounts, token.ns, token.service_account, 0)
      .then(
          [=, this](const object_handle& account) {
            if (!exists(account, token.service_account_uid, env_.now())) return then(token_state::revoked);
            validate_bound_object(token, then);
          },
          [=](caf::error&) { then(token_state::unknown); });
}

} // namespace troupe::actors::apiserver
