#include "actors/controller_manager/bindings.hpp"
#include "policies/api/pod_certificates.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/controller_manager/certificates/bootstrap_token.hpp"
#include "policies/controller_manager/certificates/pod_request_cleaner.hpp"
#include "policies/controller_manager/certificates/root_certificate.hpp"
#include "policies/controller_manager/node/node_ttl.hpp"
#include "policies/controller_manager/service_account/account_token.hpp"

namespace troupe::actors::controller {

namespace {

using controllers::accounts_type, controllers::secrets_type;

/// Tokens concern themselves, and an account that comes or goes its tokens.
void tokens_of_change(const api::group_resource& type, const informer::change& c, const tables& view,
                      const enqueue& add) {
  auto& any = c.after ? c.after : c.before;
  if (type == secrets_type) {
    if (c.after && controllers::is_account_token(*c.after)) add(c.after->key());
    return;
  }
  if (type != accounts_type || (c.before && c.after && c.before->uid() == c.after->uid())) return;
  for (auto& secret : view.of(secrets_type).in_namespace(any->ns()))
    if (controllers::is_account_token(*secret) && controllers::account_of_token(*secret) == any->key())
      add(secret->key());
}

void existing_key(const api::group_resource&, const informer::change& c, const tables&, const enqueue& add) {
  if (c.after) own_key(c, add);
}

} // namespace

binding account_tokens(std::string certificate, token_maker make) {
  return {.name = "serviceaccount-token",
          .types = {secrets_type, accounts_type},
          .keys = tokens_of_change,
          .plan = [certificate = std::move(certificate),
                   make = std::move(make)](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_account_token({view.of(secrets_type), view.of(accounts_type), certificate, make},
                                                   key, now);
          }};
}

binding unused_tokens() {
  return {.name = "legacy-serviceaccount-token-cleaner",
          .types = {secrets_type, accounts_type, pods},
          .keys = tokens_of_change,
          .plan = [](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_unused_token({view.of(secrets_type), view.of(accounts_type), view.of(pods)}, key,
                                                  now);
          }};
}

binding bootstrap_tokens() {
  return {
      .name = "token-cleaner",
      .types = {secrets_type},
      .keys =
          [](const api::group_resource&, const informer::change& c, const tables&, const enqueue& add) {
            if (c.after && controllers::is_bootstrap_token(*c.after)) add(c.after->key());
          },
      .plan = [](const tables& view, const api::object_key& key,
                 api::time_point now) { return controllers::plan_bootstrap_token(view.of(secrets_type), key, now); }};
}

binding signing_requests(controllers::certificate_maker maker) {
  return {.name = "certificatesigningrequest",
          .types = {controllers::signing_requests_type},
          .keys = existing_key,
          .plan = [maker = std::move(maker)](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_signing_request(view.of(controllers::signing_requests_type), maker, key, now);
          }};
}

binding pod_request_cleaner() {
  return {.name = "podcertificaterequest-cleaner",
          .types = {policies::trust::pod_requests_type},
          .keys = existing_key,
          .plan = [](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_pod_request_cleanup(view.of(policies::trust::pod_requests_type), key, now);
          }};
}

binding bundle_publisher(std::string authority) {
  static const api::object_key only_key{"", "kubernetes.io:kube-apiserver-serving"};
  return {.name = "kube-apiserver-serving-clustertrustbundle-publisher",
          .types = {policies::trust::bundles_type},
          .keys = [](const auto&, const auto&, const tables&, const enqueue& add) { add(only_key); },
          .plan =
              [authority = std::move(authority)](const tables& view, const api::object_key&, api::time_point) {
                return controllers::plan_serving_bundle(view.of(policies::trust::bundles_type), authority);
              },
          // An empty list has no change that would start the first plan.
          .member_keys = [](const tables&, const enqueue& add) { add(only_key); }};
}

binding node_ttl() {
  auto time = std::make_shared<controllers::cache_time>();
  return {.name = "ttl",
          .types = {nodes},
          .keys = existing_key,
          .plan = [time](const tables& view, const api::object_key& key, api::time_point) {
            return controllers::plan_node_ttl(view.of(nodes), key, *time);
          }};
}

} // namespace troupe::actors::controller
