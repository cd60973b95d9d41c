#pragma once
#include "actors/apiserver/handlers/write_pipeline.hpp"

namespace troupe::actors::apiserver {

/// Serves delete and deletecollection. Start the tasks with `run_task`.
class delete_handler {
public:
  delete_handler(worker_env& env, const store_client& stores, const authorizer& access, object_reader& reader,
                 dynamic_admission& admission, write_pipeline& writes, committer& commits)
      : env_(env), stores_(stores), access_(access), reader_(reader), admission_(admission), writes_(writes),
        commits_(commits) {}

  /// Executes a call as an operation of its own.
  using executor = std::function<task<reply>(call)>;

  task<> remove(operation_ptr op);
  task<> remove_collection(operation_ptr op, executor execute);

private:
  /// Deletes an object that cannot be decrypted or decoded. Returns false, and does nothing, for any other object.
  task<bool> remove_unreadable(const operation_ptr& op);

  worker_env& env_;
  const store_client& stores_;
  const authorizer& access_;
  object_reader& reader_;
  dynamic_admission& admission_;
  write_pipeline& writes_;
  committer& commits_;
};

} // namespace troupe::actors::apiserver
