#include "actors/apiserver/worker.hpp"
#include "actors/framework/api_client/client.hpp"
#include "policies/api/legacy_token.hpp"
#include "policies/text/base64.hpp"

/// A signed token is believed only while the objects that it speaks of are there.
namespace troupe::actors::apiserver {

namespace {

/// A token outlives the beginning of its object's deletion by a moment, so that what winds down can still speak.
constexpr auto leeway = std::chrono::seconds(60);

bool still_there(const object_handle& object, std::string_view uid, api::time_point now) {
  if (!object || object->uid() != uid) return false;
  auto deleted = api::parse_time(api::string_at(object->metadata(), {"deletionTimestamp"}));
  return !deleted || *deleted + leeway > now;
}

/// So that the cluster can tell which tokens nobody uses: once a day.
void note_use(worker_state& w, const api::object& secret) {
  auto today = policies::controllers::date_of(w.context->env->now());
  if (api::string_at(secret.labels(), {policies::controllers::last_used_label}) == today) return;
  api::json::object patch{
      {"metadata", {{"labels", {{policies::controllers::last_used_label, today}}}, {"uid", secret.uid()}}}};
  auto who = component("system:apiserver");
  who.groups.emplace_back("system:masters");
  auto self = caf::actor_cast<apiserver_actor>(w.self);
  w.self->request(self, w.context->store_timeout, call_atom::value,
                  merge_patch(who, {"", "v1", "secrets"}, secret.key(), patch))
      .then([](const shared<reply>&) {}, [](caf::error&) {});
}

bool is_kept(const object_handle& secret, const token_identity& token) {
  if (!secret || secret->deleting()) return false;
  if (!api::string_at(secret->labels(), {policies::controllers::invalid_since_label}).empty()) return false;
  return policies::defaulting::decode_base64(api::string_at(secret->body(), {"data", "token"})) == token.kept;
}

void check_bound(worker_state& w, const token_identity& token, std::function<void(token_state)> then) {
  if (token.bound_name.empty()) return then(token_state::valid);
  auto& cache = w.caches[token.bound_type];
  if (!cache) return then(token_state::unknown);
  auto ns = token.bound_type == "nodes" ? std::string{} : token.ns;
  w.self->request(cache, w.context->read_timeout, read_atom::value, ns, token.bound_name, std::int64_t{0})
      .then(
          [=, &w](const object_handle& found) {
            const bool kept = !token.kept.empty();
            if (!(kept ? is_kept(found, token) : still_there(found, token.bound_uid, w.context->env->now())))
              return then(token_state::ended);
            if (kept) note_use(w, *found);
            then(token_state::valid);
          },
          [=](caf::error&) { then(token_state::unknown); });
}

} // namespace

api::status token_unknown() { return api::service_unavailable("the token cannot be verified yet; retry in a moment"); }

void check_token(worker_state& w, const token_identity& token, std::function<void(token_state)> then) {
  auto& accounts = w.caches["serviceaccounts"];
  if (!accounts) return then(token_state::unknown);
  w.self->request(accounts, w.context->read_timeout, read_atom::value, token.ns, token.service_account, std::int64_t{0})
      .then(
          [=, &w](const object_handle& account) {
            if (!still_there(account, token.service_account_uid, w.context->env->now()))
              return then(token_state::ended);
            check_bound(w, token, then);
          },
          [=](caf::error&) { then(token_state::unknown); });
}

} // namespace troupe::actors::apiserver
