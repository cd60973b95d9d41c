#pragma once
#include "actors/apiserver/handlers/remove.hpp"

namespace troupe::actors::apiserver {

/// Serves the subresources whose posted body is not stored. Start the tasks with `run_task`.
class subresource_handler {
public:
  subresource_handler(worker_env& env, cache_client& caches, write_pipeline& writes, committer& commits,
                      delete_handler& deletions)
      : env_(env), caches_(caches), writes_(writes), commits_(commits), deletions_(deletions) {}

  task<> bind(operation_ptr op);
  task<> evict(operation_ptr op);
  task<> issue_token(operation_ptr op);

private:
  void remove_evicted(const operation_ptr& op, const api::json::object& options);
  task<> sign_token(operation_ptr op, object_handle account, object_handle bound, api::json::object body);

  worker_env& env_;
  cache_client& caches_;
  write_pipeline& writes_;
  committer& commits_;
  delete_handler& deletions_;
};

} // namespace troupe::actors::apiserver
