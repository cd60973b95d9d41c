#pragma once
#include "actors/apiserver/auth/review.hpp"
#include "actors/apiserver/handlers/write_pipeline.hpp"
#include "actors/metrics/interface/interface.hpp"

namespace troupe::actors::apiserver {

/// Executes authorized calls on resources. The handlers of the verbs are defined in handlers/.
class resource_registry {
public:
  resource_registry(worker_env& env, const dependencies& needs, const store_client& stores, cache_client& caches,
                    remote_client& remote, authorizer& access, review_handler& reviews);

  /// `advise` says that the caller reads warnings.
  void execute(shared<call> request, std::function<void(reply)> done, bool advise = false, audit::trail_ptr trail = {},
               callback release_seats = {});
  /// Runs the admission webhooks for exec, attach, portforward or proxy, and ends the operation.
  void admit_connect(const operation_ptr& op);

  /// Takes an update of a type that admission needs.
  void apply(const informer::update& update) {
    admitter_view::takes(update.type) ? admission_.apply(update) : view_.apply(update);
  }
  [[nodiscard]] bool ready() const;
  [[nodiscard]] bool has_store() const { return static_cast<bool>(stores_.first()); }
  [[nodiscard]] const admitter_view& admitters() const { return admission_.admitters(); }
  [[nodiscard]] const operation_queue& operations() const { return operations_; }
  [[nodiscard]] const write_pipeline& writes() const { return writes_; }

private:
  void dispatch(const operation_ptr& op);
  /// Returns true if admission lacks its configuration. The operation is then retried later, or has failed.
  [[nodiscard]] bool awaits_admission(const operation_ptr& op);

  // Each of these ends the operation.
  void create(const operation_ptr& op);
  void update(const operation_ptr& op);
  void patch(const operation_ptr& op);
  void server_side_apply(const operation_ptr& op);
  void remove(const operation_ptr& op);
  void remove_readable(const operation_ptr& op);
  /// Deletes an object that cannot be decrypted or decoded. Any other object is deleted as usual.
  task<> remove_unreadable(operation_ptr op);
  void remove_current(const operation_ptr& op, const object_handle& current);
  void remove_admitted(const operation_ptr& op, const object_handle& current, const api::json::object& options);
  void remove_collection(const operation_ptr& op);
  void scale(const operation_ptr& op);
  void bind(const operation_ptr& op);
  task<> evict(operation_ptr op);
  void evict_pod(const operation_ptr& op, const object_handle& pod, const api::json::object& options,
                 const std::vector<api::object_ptr>& budgets);
  void remove_evicted(const operation_ptr& op, const api::json::object& options);
  task<> issue_token(operation_ptr op);
  task<> sign_token(operation_ptr op, object_handle account, object_handle bound, api::json::object body);
  task<> read_metrics(operation_ptr op);
  void component_status(const operation_ptr& op);

  worker_env& env_;
  const store_client& stores_;
  cache_client& caches_;
  remote_client& remote_;
  const authorizer& authorizer_;
  review_handler& reviews_;
  metrics::metrics_actor metrics_; ///< Null if this process has none.
  admission_view view_;
  operation_queue operations_;
  object_reader reader_;
  address_allocator addresses_;
  committer commits_;
  dynamic_admission admission_;
  write_pipeline writes_;
};

} // namespace troupe::actors::apiserver
