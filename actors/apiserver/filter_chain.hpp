#pragma once
#include "actors/apiserver/interface/extension.hpp"
#include "actors/apiserver/request_tracer.hpp"
#include "actors/apiserver/sessions/connect.hpp"

namespace troupe::actors::apiserver {

/// Authenticates, audits, authorizes and queues requests, then passes them to their handlers.
class filter_chain {
public:
  filter_chain(worker_env& env, const dependencies& needs, provider_client& providers, token_validator& tokens,
               authorizer& access, flow_gate& gate, request_meter& meter, remote_client& remote,
               resource_registry& registry, session_factory& sessions);

  void handle(const http_exchange_ptr& x) { run(x, {}, stage::authenticate); }
  /// Serves a component of the cluster, which needs no authentication or flow control.
  caf::result<shared<reply>> handle(const shared<call>& request);
  [[nodiscard]] bool ready() const { return authorizer_.ready() && registry_.ready(); }

private:
  enum class stage : std::uint8_t { authenticate, audit, authorize };

  /// Runs the filters, starting at `from`. Until the request is parsed, `c` holds only the user.
  void run(const http_exchange_ptr& x, http_call&& c, stage from);
  void resume_as(const http_exchange_ptr& x, user who, stage from);
  void route(const http_exchange_ptr& x, http_call&& c);

  // These can wait for another actor. Each responds with an error or continues with `run` or `route`.
  task<> validate_token(http_exchange_ptr x, token_identity token, user who);
  task<> authenticate_other_token(http_exchange_ptr x, api::status error);
  task<> authorize_impersonation(http_exchange_ptr x, user sender);
  task<> authorize_by_webhook(http_exchange_ptr x, http_call c, authorization::attributes wanted);
  void authorize_create(const http_exchange_ptr& x, http_call&& c, authorization::attributes wanted);

  void reject_credentials(const http_exchange_ptr& x, const api::status& error);
  task<> serve_extension(http_exchange_ptr x, user who);
  void await_seats(const http_exchange_ptr& x, http_call&& c, const policies::schema::descriptor_ptr& type);
  void schedule_queue_expiry();
  void execute(const http_exchange_ptr& x, http_call&& c, const policies::schema::descriptor_ptr& type,
               std::chrono::steady_clock::time_point begun, const callback& release_seats);
  std::shared_ptr<const std::string> release_when_sent(const std::shared_ptr<const std::string>& body,
                                                       const callback& release_seats);

  worker_env& env_;
  provider_client& providers_;
  token_validator& tokens_;
  authorizer& authorizer_;
  flow_gate& gate_;
  request_meter& meter_;
  remote_client& remote_;
  resource_registry& registry_;
  session_factory& sessions_;
  request_tracer tracer_;
  extension_actor registrar_; ///< Serves joining and membership. Null if this process has none.
};

} // namespace troupe::actors::apiserver
