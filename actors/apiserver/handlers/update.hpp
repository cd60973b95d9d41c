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
  task<> server_side_apply(operation_ptr op, object_handle current);
  /// Merges the request's configuration into an object, which may be null, and sets its managedFields.
  task<api::result<api::json::object>> merge_configuration(operation_ptr op, object_handle current);
  /// Writes a new version of an existing object.
  void replace(const operation_ptr& op, const object_handle& current, api::json::object body);
  task<> replace_across_versions(operation_ptr op, object_handle current, api::json::object body);

  worker_env& env_;
  const authorizer& access_;
  object_reader& reader_;
  write_pipeline& writes_;
};

} // namespace troupe::actors::apiserver
