#pragma once
#include "actors/apiserver/handlers/write_pipeline.hpp"

namespace troupe::actors::apiserver {

/// Computes the new object of a create, update or patch, and passes it to the write pipeline. The tasks do not throw.
class update_handler {
public:
  update_handler(worker_env& env, const authorizer& access, object_reader& reader, write_pipeline& writes)
      : env_(env), access_(access), reader_(reader), writes_(writes) {}

  void create(const operation_ptr& op);
  task<> update(operation_ptr op);
  task<> patch(operation_ptr op);
  task<> scale(operation_ptr op);

private:
  void server_side_apply(const operation_ptr& op, const object_handle& current);

  worker_env& env_;
  const authorizer& access_;
  object_reader& reader_;
  write_pipeline& writes_;
};

} // namespace troupe::actors::apiserver
