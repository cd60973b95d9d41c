#pragma once
#include "actors/apiserver/auth/authorizer.hpp"
#include "actors/apiserver/auth/token_validator.hpp"
#include "actors/apiserver/operation.hpp"

namespace troupe::actors::apiserver {

/// Serves the kinds that are evaluated instead of stored: access, rules, token and self reviews.
class review_handler {
public:
  review_handler(worker_env& env, const authorizer& access, provider_client& providers, token_validator& tokens)
      : env_(env), authorizer_(access), providers_(providers), tokens_(tokens) {}

  task<> review(operation_ptr op);

private:
  // These return the status of the review, or throw `status_error`.
  task<api::json::object> review_access(const operation& op, const api::json::object& body);
  task<api::json::object> review_token(const api::json::object& body);

  worker_env& env_;
  const authorizer& authorizer_;
  provider_client& providers_;
  token_validator& tokens_;
};

} // namespace troupe::actors::apiserver
