#pragma once
#include "actors/apiserver/admission/skew_check.hpp"
#include "actors/apiserver/admission/webhook_calls.hpp"
#include "actors/apiserver/handlers/commit.hpp"

namespace troupe::actors::apiserver {

/// Takes a write through defaulting, admission, validation and quota to the store.
class write_pipeline {
public:
  write_pipeline(worker_env& env, cache_client& caches, authorizer& access, admission_view& view,
                 dynamic_admission& admission, address_allocator& addresses, committer& commits,
                 const store_client& stores)
      : env_(env), caches_(caches), authorizer_(access), view_(view), admission_(admission), addresses_(addresses),
        commits_(commits), skew_(env, stores) {}

  /// Creates an object, or replaces `current`, and ends the operation.
  void write_object(const operation_ptr& op, const object_handle& current, api::json::object body);
  /// Admits a body that is posted to a subresource. `pod` is the Pod that it refers to, if any.
  task<api::json::object> admit_posted(const operation_ptr& op, api::json::object body, const object_handle& pod);
  /// Runs the built-in admission plugins on a deletion.
  [[nodiscard]] api::result<void> check_delete(const operation_ptr& op, const object_handle& current);
  [[nodiscard]] api::json::object describe_quota_queues() const;

private:
  enum class stage : std::uint8_t { begin, mutate, prepare, validate, finish, quota };
  using references = std::vector<policies::admission::reference>;

  /// Runs the stages, starting at `from`. A step that waits for another actor resumes it at the next stage.
  void run(const write_ptr& x, stage from);
  task<> run_after(write_ptr x, task<> step, stage next);
  [[nodiscard]] policies::admission::permission permissions_of(const operation& op) const;
  [[nodiscard]] api::result<void> check_escalation(const write& x) const;
  task<> recheck_escalation(const write& x);
  task<> warn_of_existing_pods(const write& x);
  [[nodiscard]] bool is_charged(const write& x) const;
  void await_quota_turn(const write_ptr& x);
  task<> persist(write_ptr x);

  /// Returns nothing if the informers have every object that admission needs.
  static std::optional<references> missing_references(const write& x);
  task<> look_up(write& x, references missing);
  task<> read_reference(write& x, const policies::admission::reference& wanted, bool& unanswered);

  worker_env& env_;
  cache_client& caches_;
  authorizer& authorizer_;
  admission_view& view_;
  dynamic_admission& admission_;
  address_allocator& addresses_;
  committer& commits_;
  skew_check skew_;
  policies::queueing::serial_queues<callback> quota_queues_; ///< By namespace.
};

} // namespace troupe::actors::apiserver
