#pragma once
#include "actors/apiserver/watch_cache/history.hpp"
#include "actors/framework/watch/body_client.hpp"
#include "actors/store/interface/client.hpp"
#include <functional>
#include <list>

namespace troupe::actors::watch_cache {

/// Reads the bodies of a cache's partial objects from the store. Only a few queries run at a time, which bounds their
/// memory and lets many readers of one object share its body.
class body_reader {
public:
  /// `member` returns the client of the cache's current member of the store.
  body_reader(history& data, std::function<store::client()> member) : data_(data), member_(std::move(member)) {}

  /// Throws `request_error` with the errors of `body_source_actor`.
  task<shared<body_result>> read(shared<body_query> query);

private:
  task<> read_all(const body_query& query, body_result& out);
  task<> read_one(const body_query& query, std::size_t index, body_result& out);
  task<store::mvcc::key_value_ptr> read_version(const api::object& partial, std::int64_t hint);
  /// Starts waiting queries while there is room. With an error, it fails all of them instead.
  void wake(const caf::error& failure);

  history& data_;
  std::function<store::client()> member_;
  std::list<std::function<void(caf::error)>> waiting_;
  std::size_t running_ = 0;
  bool waking_ = false;
};

} // namespace troupe::actors::watch_cache
