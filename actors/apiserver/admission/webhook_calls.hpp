#pragma once
#include "actors/apiserver/auth/authorizer.hpp"
#include "actors/apiserver/handlers/read.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/api/cel/cel.hpp"
#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include "policies/apiserver/webhooks/webhook.hpp"
#include "policies/text/error.hpp"
#include <map>

namespace troupe::actors::apiserver {

/// What a cluster has added to admission: a webhook, or else a policy with its binding.
struct admitter {
  policies::webhooks::webhook_ptr hook;
  policies::admission_policy::bound_policy_ptr policy;
  bool is_static = false; ///< It comes from a manifest, and also applies to admission policies and webhooks.

  /// As those of `request_match`.
  [[nodiscard]] const policies::schema::descriptor* wanted_version(const policies::webhooks::subject& of,
                                                                   const policies::schema::registry& types) const;
  [[nodiscard]] bool selects(const policies::webhooks::subject& of, const api::object* object, const api::object* old,
                             const api::object* home) const;
  /// It runs once more if the object changes after it.
  [[nodiscard]] bool reinvoked() const;
};

/// A worker's copy of them, kept by the informers of their objects.
struct admitter_view {
  /// The types whose informers feed it.
  [[nodiscard]] static const std::vector<api::group_resource>& types();
  [[nodiscard]] static bool takes(const api::group_resource& type) { return type.group == types().front().group; }

  /// Call this once, before the first update.
  void add_static(const std::vector<api::object_ptr>& manifests);
  void apply(const informer::update& update);
  /// Before, a write could pass one by.
  [[nodiscard]] bool complete() const { return brought.size() == types().size(); }
  [[nodiscard]] bool empty() const noexcept { return mutating.empty() && validating.empty(); }

  std::vector<admitter> mutating, validating; ///< Policies come before webhooks, and static ones first among each.
  std::map<api::group_resource, api::object_table> brought;
};

/// The input of admission webhooks. The objects have the version or subresource kind of the request, and may be null.
struct admission_input {
  policies::admission::operation what;
  object_handle object, old;
  api::json::object options = {}; ///< DeleteOptions.
};

/// Runs admission policies and webhooks. If one denies the request, the task throws `status_error`.
class dynamic_admission {
public:
  dynamic_admission(worker_env& env, cache_client& caches, remote_client& remote, object_reader& reader,
                    const authorizer& access, admission_view& view)
      : env_(env), caches_(caches), remote_(remote), reader_(reader), authorizer_(access), view_(view) {
    admitters_.add_static(env.config().admission_manifests);
  }

  void apply(const informer::update& update) { admitters_.apply(update); }
  [[nodiscard]] const admitter_view& admitters() const { return admitters_; }
  /// Returns true if admission lacks its configuration. The operation is then retried later, or has failed.
  [[nodiscard]] bool defers(const operation_ptr& op);

  /// Runs the mutating ones in order, and again where `reinvocationPolicy` asks for it.
  task<> mutate(write& x);
  /// Runs all validating policies concurrently, then all validating webhooks.
  task<> validate(const write& x);
  /// Runs both phases, for requests that have no stages between them. Mutations change `input.object`.
  task<> admit(const operation_ptr& op, admission_input& input);
  /// Checks that the author of a policy or binding may read the parameters that it refers to.
  [[nodiscard]] api::result<void> check_parameter_access(const write& x) const;

private:
  /// With a `target`, the built-in plugins run again on an object that a webhook has changed.
  task<> call_mutating(const operation_ptr& op, admission_input& input, write* target);
  task<> call_validating(operation_ptr op, admission_input input);
  task<> consult_all(const operation_ptr& op, std::span<const admitter> all, const admission_input& input);
  task<> consult(const operation_ptr& op, const admitter& target, const admission_input& input,
                 policies::webhooks::verdict& result);
  task<policies::webhooks::verdict> call_webhook(const operation_ptr& op, std::string_view name,
                                                 const policies::webhooks::admission_review& review);
  task<error_or<std::vector<api::object_ptr>>> read_parameters(const operation& op,
                                                               const policies::admission_policy::bound_policy& bound);
  task<> change_version(const operation& op, const policies::schema::descriptor_ptr& from,
                        const policies::schema::descriptor_ptr& to, std::vector<object_handle>& objects);
  std::vector<admitter> matching(const operation& op, const admission_input& input, const std::vector<admitter>& all);

  worker_env& env_;
  cache_client& caches_;
  remote_client& remote_;
  object_reader& reader_;
  const authorizer& authorizer_;
  admission_view& view_;
  admitter_view admitters_;
};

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
