#pragma once
#include "actors/apiserver/cache_client.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/remote.hpp"
#include "actors/apiserver/store_client.hpp"
#include "policies/apiserver/pipeline/paging.hpp"
#include <span>

namespace troupe::actors::apiserver {

/// Reads objects from the watch caches and the store, and converts them between versions. On an error, each function
/// fails the operation instead of calling `then`.
class object_reader {
public:
  using on_object = std::function<void(const object_handle&)>;
  using on_objects = std::function<void(std::vector<object_handle>)>;

  object_reader(worker_env& env, const store_client& stores, cache_client& caches, remote_client& remote)
      : env_(env), stores_(stores), caches_(caches), remote_(remote) {}

  void get(const operation_ptr& op);
  void list(const operation_ptr& op);

  /// `then` receives null if the object does not exist.
  void fetch(const operation_ptr& op, const api::group_resource& type, const api::object_key& key,
             std::int64_t at_least, on_object then);
  /// Reads the latest version of the operation's object, or fails with 404.
  void fetch_current(const operation_ptr& op, on_object then);
  /// Converts stored objects, or custom objects of any version, to the version of `to`. Null stays null.
  void convert(const operation_ptr& op, const policies::schema::descriptor_ptr& to, std::vector<object_handle> objects,
               on_objects then);

private:
  struct page_walk;

  void list_from_cache(const operation_ptr& op, std::int64_t at_least);
  void list_from_store(const operation_ptr& op, const policies::pipeline::list_plan& plan);
  void read_chunk(const operation_ptr& op, const std::shared_ptr<page_walk>& p);
  void take_chunk(const operation_ptr& op, const std::shared_ptr<page_walk>& p,
                  const store::mvcc::range_response& found, std::vector<object_handle> items);

  worker_env& env_;
  const store_client& stores_;
  cache_client& caches_;
  remote_client& remote_;
};

} // namespace troupe::actors::apiserver
