#pragma once
#include "actors/apiserver/auth/review.hpp"
#include "actors/apiserver/handlers/computed.hpp"
#include "actors/apiserver/handlers/subresources.hpp"
#include "actors/apiserver/handlers/update.hpp"

namespace troupe::actors::apiserver {

/// Orders authorized calls on resources, and dispatches each to the handler of its verb.
class resource_registry {
public:
  resource_registry(worker_env& env, const dependencies& needs, const store_client& stores, cache_client& caches,
                    remote_client& remote, authorizer& access, review_handler& reviews);

  /// `advise` says that the caller reads warnings.
  void execute(shared<call> request, std::function<void(reply)> done, bool advise = false, audit::trail_ptr trail = {},
               callback release_seats = {}, request_record_ptr record = {});
  /// Runs the admission webhooks for exec, attach, portforward or proxy, and ends the operation.
  task<> admit_connect(operation_ptr op);

  /// Takes an update of a type that admission needs.
  void apply(const informer::update& update) {
    admitter_view::takes(update.type) ? admission_.apply(update) : view_.apply(update);
  }
  [[nodiscard]] bool ready() const;
  [[nodiscard]] bool has_store() const { return static_cast<bool>(stores_.first()); }
  [[nodiscard]] const admitter_view& admitters() const { return admission_.admitters(); }
  [[nodiscard]] const operation_queue& operations() const { return operations_; }
  [[nodiscard]] const object_reader& reader() const { return reader_; }
  [[nodiscard]] const write_pipeline& writes() const { return writes_; }

private:
  void dispatch(const operation_ptr& op);
  task<reply> execute_nested(call request);

  worker_env& env_;
  const store_client& stores_;
  cache_client& caches_;
  remote_client& remote_;
  review_handler& reviews_;
  admission_view view_;
  operation_queue operations_;
  object_reader reader_;
  address_allocator addresses_;
  committer commits_;
  dynamic_admission admission_;
  write_pipeline writes_;
  update_handler updates_;
  delete_handler deletions_;
  subresource_handler subresources_;
  computed_resources computed_;
};

} // namespace troupe::actors::apiserver
