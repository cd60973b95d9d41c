#pragma once
#include "actors/apiserver/admission/admitters.hpp"
#include "actors/apiserver/auth/authorizer.hpp"
#include "actors/apiserver/handlers/read.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "policies/apiserver/admission_policy/parameters.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"

namespace troupe::actors::apiserver {

/// The input of admission webhooks. The objects have the version or subresource kind of the request, and may be null.
struct admission_input {
  policies::admission::operation what;
  object_handle object, old;
  api::json::object options = {}; ///< DeleteOptions.
};

/// Runs admission policies and webhooks. If one denies the request, the operation fails and `then` is not called.
class dynamic_admission {
public:
  using on_object = object_reader::on_object;

  dynamic_admission(worker_env& env, cache_client& caches, remote_client& remote, object_reader& reader,
                    const authorizer& access, admission_view& view)
      : env_(env), caches_(caches), remote_(remote), reader_(reader), authorizer_(access), view_(view) {}

  void apply(const informer::update& update) { admitters_.apply(update); }
  [[nodiscard]] const admitter_view& admitters() const { return admitters_; }

  /// Runs the mutating ones in order, and again where `reinvocationPolicy` asks for it.
  void mutate(const write_ptr& x, const callback& then);
  /// Runs all validating policies concurrently, then all validating webhooks.
  void validate(const write_ptr& x, const callback& then);
  /// Runs both phases, for requests that have no stages between them.
  void admit(const operation_ptr& op, const admission_input& input, const on_object& then);
  /// Checks that the author of a policy or binding may read the parameters that it refers to.
  [[nodiscard]] api::result<void> check_parameter_access(const write& x) const;

private:
  /// Runs the built-in plugins again on an object that a webhook has changed.
  using readmission = std::function<api::result<object_handle>(const object_handle& changed)>;
  using on_verdict = std::function<void(policies::webhooks::verdict)>;
  using on_parameters = std::function<void(policies::admission_policy::parameter_list)>;
  struct mutation;
  struct admission_case;

  void call_mutating(const operation_ptr& op, admission_input input, readmission readmit, on_object then);
  void call_next_mutating(const std::shared_ptr<mutation>& m);
  void call_validating(const operation_ptr& op, const admission_input& input, const callback& then);
  void consult_all(const operation_ptr& op, std::span<const admitter> all, const admission_input& input,
                   const callback& then);
  void consult(const operation_ptr& op, const admitter& target, const admission_input& input, const on_verdict& then);
  void call_webhook(const operation_ptr& op, const policies::webhooks::webhook_ptr& hook, const admission_case& c,
                    const on_verdict& then);
  void read_parameters(const operation_ptr& op, const policies::admission_policy::bound_policy_ptr& bound,
                       const on_parameters& then);
  void change_version(const operation_ptr& op, const policies::schema::descriptor_ptr& from,
                      const policies::schema::descriptor_ptr& to, std::vector<object_handle> objects,
                      const object_reader::on_objects& then);
  std::vector<admitter> matching(const operation& op, const admission_input& input, const std::vector<admitter>& all);
  policies::cel::access_review access_reviewer();

  worker_env& env_;
  cache_client& caches_;
  remote_client& remote_;
  object_reader& reader_;
  const authorizer& authorizer_;
  admission_view& view_;
  admitter_view admitters_;
};

} // namespace troupe::actors::apiserver
