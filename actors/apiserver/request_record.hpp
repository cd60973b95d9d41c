#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/tracing.hpp"
#include "net/http/responder.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/framework/tracing/slow_requests.hpp"
#include <atomic>

namespace troupe::actors::apiserver {

using policies::inspection::request_phase;
using policies::inspection::request_timing;

/// Times one request, and reports its end to its trace and to the log of slow requests. Only the request's worker
/// changes it, but any thread that the worker passes the request to can finish it.
class request_record final : public net::http::answer_listener {
public:
  request_record(caf::actor_system& system, request_timing::instant arrived) : system_(system), timing_(arrived) {}

  /// Without an environment, the end is not reported, which suits watches and streams.
  void identify(environment_ptr env, policies::authorization::attributes request);
  /// The URL of a create lacks the name.
  void set_name(const std::string& name);
  void enter(request_phase next);
  void set_webhook(std::string_view name, bool running);
  /// Returns false if the request is not identified or has already ended.
  bool finish(int code);

  [[nodiscard]] const request_timing& timing() const { return timing_; }
  [[nodiscard]] const policies::authorization::attributes& request() const { return request_; }
  /// Such as "create deployments.apps/default/web".
  [[nodiscard]] std::string summary() const;

  void answered(int status, net::http::headers& fields, const std::shared_ptr<const std::string>& body) override;
  void begun(int status, net::http::headers& fields) override;

  std::shared_ptr<net::http::answer_listener> audit_listener; ///< A responder has only one listener.
  tracing::trace_id tag;                                      ///< From the prefix of the path
  bool may_trace = false;                                     ///< The sender named a trace, and is allowed to.
  bool used_provider = false;                                 ///< An external provider authenticated the sender.
  tracing::context cause;

private:
  [[nodiscard]] std::string target() const;
  void finish_response(int status);

  caf::actor_system& system_;
  environment_ptr env_;
  policies::authorization::attributes request_;
  request_timing timing_;
  std::atomic<bool> finished_{false};
};
using request_record_ptr = std::shared_ptr<request_record>;

} // namespace troupe::actors::apiserver
