#pragma once
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors {

/// Stores a value that cannot be decoded, and returns its revision.
inline std::int64_t put_unreadable(actor_fixture& fixture, const api::group_resource& type,
                                   const api::object_key& key) {
  store::mvcc::put_request write;
  write.key = api::storage_key(type, key);
  write.value = store::mvcc::make_bytes("not JSON");
  store::mvcc::txn_request txn;
  txn.success.emplace_back(std::move(write));
  return fixture.commit(std::move(txn));
}

} // namespace troupe::actors
