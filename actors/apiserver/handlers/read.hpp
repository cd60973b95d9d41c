#pragma once
#include "actors/apiserver/cache_client.hpp"
#include "actors/apiserver/object_source.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/remote.hpp"
#include "actors/apiserver/store_client.hpp"
#include "policies/apiserver/managed_fields/versions.hpp"
#include "policies/apiserver/pipeline/paging.hpp"
#include <span>

namespace troupe::actors::apiserver {

/// Reads objects from the watch caches and the store, and converts them between versions.
class object_reader {
public:
  object_reader(worker_env& env, const store_client& stores, cache_client& caches, remote_client& remote)
      : env_(env), stores_(stores), caches_(caches), remote_(remote) {}

  // The public tasks do not throw, so frequent requests can do without the frame of `run_task`.
  task<> get(operation_ptr op);
  /// The items of the reply are stored objects, which `source_of` loads and converts.
  task<> list(operation_ptr op);
  [[nodiscard]] object_source source_of(const policies::schema::descriptor_ptr& type, std::int64_t revision) const;

  /// Reads the operation's object. The result is null if it does not exist.
  task<api::result<object_handle>> fetch(operation& op, std::int64_t at_least = -1);
  /// The same for an update. Its first attempt takes the cached version without a request to the store, because the
  /// transaction compares the revision. A result without a commit is sent only if that version is still the latest.
  task<api::result<object_handle>> fetch_for_update(const operation_ptr& op);
  /// Converts stored objects, or custom objects of any version, to the version of `to`. Null stays null.
  task<api::result<std::vector<object_handle>>> convert(policies::schema::descriptor_ptr to,
                                                        std::vector<object_handle> objects);
  /// Requests the cache's missing conversion from the CRD's webhook.
  task<api::result<void>> convert_missing(policies::managed_fields::conversion_cache& conversions);

private:
  /// Finishes the operation if `revision` is the latest of its object, and restarts it otherwise.
  task<> finish_if_latest(operation_ptr op, std::int64_t revision, reply result);
  /// Adds the matching objects to the page, up to the limit. Returns whether another one matches.
  task<api::result<bool>> select(const operation& op, const policies::pipeline::list_filter& filter,
                                 std::span<const object_handle> objects, reply& page);
  task<> list_from_store(operation_ptr op, policies::pipeline::list_plan plan, policies::pipeline::list_filter filter);

  worker_env& env_;
  const store_client& stores_;
  cache_client& caches_;
  remote_client& remote_;
};

} // namespace troupe::actors::apiserver
