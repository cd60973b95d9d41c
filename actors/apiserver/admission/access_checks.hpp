#pragma once
#include "actors/apiserver/auth/authorizer.hpp"
#include "actors/apiserver/operation.hpp"
#include "policies/api/cel/cel.hpp"

namespace troupe::actors::apiserver {

/// Serves the CEL `authorizer` for one policy or webhook. An expression cannot wait for the authorization webhook, so
/// the caller discards its result while a check is `pending`, awaits `resolve`, and evaluates it again.
class access_checks {
public:
  access_checks(const authorizer& access, operation_ptr op) : authorizer_(access), op_(std::move(op)) {}

  [[nodiscard]] policies::cel::access_review reviewer() {
    return [this](const api::json::object& spec) { return review(spec); };
  }
  [[nodiscard]] bool pending() const { return !pending_.empty(); }
  /// Sends the pending check to the webhook. The operation gives up its turn.
  task<> resolve();

private:
  api::json::object review(const api::json::object& spec);

  const authorizer& authorizer_;
  operation_ptr op_;
  api::json::object pending_;
  std::map<std::string, api::json::object> statuses_; ///< By the digest of the review's spec
};

} // namespace troupe::actors::apiserver
