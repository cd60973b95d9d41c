#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/messages.hpp"
#include "actors/kubelet/user_ranges.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/framework/queueing/backoff.hpp"

namespace troupe::actors::kubelet {

/// What all parts of the kubelet's actor share. A part receives the other parts that it uses in its constructor.
class kubelet_context {
public:
  kubelet_context(inspectable<kubelet_inside::base>* actor, std::function<void()> retry)
      : self(actor), retry_timer_(actor->core(), "retry", std::move(retry)) {}

  [[nodiscard]] const kubelet_config& config() const { return ctx->config; }
  [[nodiscard]] api::time_point now() const { return ctx->env->now(); }
  [[nodiscard]] bool is_offline() const { return ctx->offline->uses_saved_pods; }
  [[nodiscard]] apiserver::user node_user() const { return apiserver::node(config().facts.name); }
  [[nodiscard]] std::string node_subject() const { return "nodes/" + config().facts.name; }
  [[nodiscard]] apiserver::client api_client() const { return {self->core(), api_server, config().call_timeout}; }
  [[nodiscard]] runtime::client cri() const { return {self->core(), config().runtime, config().runtime_timeout}; }
  [[nodiscard]] disk_client files() const { return {self->core(), config().disk, config().runtime_timeout}; }

  /// Schedules another attempt at registration, adoption and admission, with the backoff of a Kubernetes kubelet.
  void retry_later() {
    if (!retry_timer_.is_pending()) retry_timer_.start(backoff_.next());
  }
  void reset_backoff() { backoff_.reset(); }

  inspectable<kubelet_inside::base>* const self;
  const health::reporter problems{*self};
  node_context_ptr ctx;
  user_ranges users;
  directory::directory_actor host_directory;
  apiserver::apiserver_actor api_server; ///< Null while there is none
  bool adopted = false;                  ///< The list of pods has been matched with the runtime's inventory.
  std::size_t starting_static_pods = 0;  ///< The pod manager does not have these yet.

private:
  policies::queueing::backoff backoff_{std::chrono::milliseconds(100), std::chrono::seconds(7)};
  actor_timer retry_timer_;
};

} // namespace troupe::actors::kubelet
