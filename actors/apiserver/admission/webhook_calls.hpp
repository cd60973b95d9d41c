#pragma once
#include "actors/apiserver/admission/admitters.hpp"
#include "actors/apiserver/auth/authorizer.hpp"
#include "actors/apiserver/handlers/read.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "policies/apiserver/admission_policy/parameters.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::apiserver {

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

} // namespace troupe::actors::apiserver
