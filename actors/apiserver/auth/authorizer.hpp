#pragma once
#include "actors/apiserver/auth/access.hpp"
#include "actors/apiserver/auth/authorize.hpp"
#include "actors/apiserver/auth/providers.hpp"
#include "actors/apiserver/worker.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/dated.hpp"

namespace troupe::actors::apiserver {

namespace authorization = policies::authorization;

/// Authorizes requests with RBAC, the node authorizer and the authorization webhook.
class authorizer {
public:
  authorizer(worker_env& env, provider_client& providers) : env_(env), providers_(providers) {}

  /// Subscribes to the informers of the types that `takes` accepts.
  void follow(const dependencies& needs);
  [[nodiscard]] static bool takes(const api::group_resource& type) {
    return access_view::takes(type) || reference_view::takes(type);
  }
  void apply(const informer::update& update) {
    access_view::takes(update.type) ? rbac_.apply(update) : references_.apply(update);
  }
  [[nodiscard]] bool has_rules() const { return rbac_.complete(); }
  [[nodiscard]] bool ready() const { return (references_.complete() || is_graph_stale()) && rbac_.complete(); }
  [[nodiscard]] authorization::authorization_view rules() const {
    return {&rbac_.roles, is_graph_stale() ? &empty_graph_ : &references_.graph};
  }

  /// Asks the built-in authorizers. A denial is 403, or 503 until all RBAC rules are loaded.
  [[nodiscard]] api::result<void> allow(const authorization::attributes& wanted) const;
  /// As `allow`, but asks the webhook about a request that they deny.
  task<api::result<void>> decide(const authorization::attributes& wanted, const user& who);
  [[nodiscard]] bool has_webhook() const { return providers_.knows_rights(); }
  /// The outcome is `no_opinion` if the webhook does not respond.
  task<authorization::verdict> ask_webhook(const authorization::attributes& wanted, const user& who) const {
    return providers_.authorize(wanted, who);
  }
  /// Ends when `rules` includes every acknowledged RBAC change, or throws `request_error`.
  task<> await_current_rules();

private:
  [[nodiscard]] bool is_graph_stale() const;
  task<> await_informer(const api::group_resource& type);

  worker_env& env_;
  provider_client& providers_;
  access_view rbac_;
  reference_view references_;
  authorization::node_graph empty_graph_;
  std::map<api::group_resource, informer::dated_informer_actor> rbac_informers_;
};

} // namespace troupe::actors::apiserver
