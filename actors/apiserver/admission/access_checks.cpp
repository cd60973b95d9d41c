#include "actors/apiserver/admission/access_checks.hpp"
#include "net/certificates/digest.hpp"
#include "policies/apiserver/authorization/access_review.hpp"

namespace troupe::actors::apiserver {

api::json::object access_checks::review(const api::json::object& spec) {
  // The cost budget of a policy allows 28 checks for each parameter object.
  constexpr std::size_t webhook_checks_max = 32;
  const auto verdict =
      authorization::authorize(authorization::asked_by(spec, authorization::subject_of(spec)), authorizer_.rules());
  auto status = authorization::review_status(verdict);
  if (verdict.outcome == authorization::decision::allow || !authorizer_.has_webhook() || pending()) return status;
  const auto known = statuses_.find(net::certificates::sha256(api::json::serialize(spec)));
  if (known != statuses_.end()) return known->second;
  if (statuses_.size() < webhook_checks_max)
    pending_ = spec;
  else
    status["evaluationError"] = "too many checks need the authorization webhook";
  return status;
}

task<> access_checks::resolve() {
  const auto wanted = authorization::asked_by(pending_, authorization::subject_of(pending_));
  user subject;
  // A check for a ServiceAccount must not carry the extras of the request's user.
  const auto& sender = op_->what->who;
  if (wanted.who.name == sender.name && wanted.who.groups == sender.groups) subject = sender;
  op_->queue->yield_turn(op_);
  const auto verdict = co_await authorizer_.ask_webhook(wanted, subject);
  auto status = authorization::review_status(verdict);
  if (verdict.outcome == authorization::decision::no_opinion) status["evaluationError"] = verdict.reason;
  statuses_[net::certificates::sha256(api::json::serialize(pending_))] = std::move(status);
  pending_.clear();
}

} // namespace troupe::actors::apiserver
