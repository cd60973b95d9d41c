#pragma once
#include "actors/framework/metrics/instruments.hpp"
#include "actors/store/interface/messages.hpp"
#include <string>

namespace troupe::actors::store {

/// Shows a member of the store under the names that dashboards for etcd ask for.
class store_meter {
public:
  explicit store_meter(std::uint32_t shard) : shard_(std::to_string(shard)) {}

  void show(const store_status& s) {
    if (s.leader != 0 && s.leader != leader_) {
      if (leader_ != 0) changes_->fetch_add(1, std::memory_order_relaxed);
      leader_ = s.leader;
    }
    set(has_leader_, s.leader != 0);
    set(is_leader_, s.leading);
    set(committed_, s.commit_index);
    set(applied_, s.applied_index);
    set(pending_, s.waiting);
    set(bytes_, s.database_bytes);
    set(storage_bytes_, s.database_bytes);
  }

private:
  using cell_ptr = std::shared_ptr<metrics::cell>;
  [[nodiscard]] cell_ptr one(const metrics::family& f) const {
    return metrics::instruments::instance().count(f, {{"shard", shard_}});
  }
  static void set(const cell_ptr& to, std::uint64_t value) {
    to->store(static_cast<std::int64_t>(value), std::memory_order_relaxed);
  }

  std::string shard_;
  std::uint64_t leader_ = 0;
  cell_ptr has_leader_ = one({"etcd_server_has_leader", "gauge",
                              "Whether or not a leader exists. 1 is existence, 0 is "
                              "not."}),
           is_leader_ = one({"etcd_server_is_leader", "gauge",
                             "Whether or not this member is a leader. 1 if is, 0 "
                             "otherwise."}),
           changes_ = one({"etcd_server_leader_changes_seen_total", "counter", "The number of leader changes seen."}),
           committed_ = one({"etcd_server_proposals_committed_total", "gauge",
                             "The total number of consensus proposals committed."}),
           applied_ = one(
               {"etcd_server_proposals_applied_total", "gauge", "The total number of consensus proposals applied."}),
           pending_ = one({"etcd_server_proposals_pending", "gauge",
                           "The current number of pending proposals to "
                           "commit."}),
           bytes_ = one({"etcd_mvcc_db_total_size_in_bytes", "gauge",
                         "Total size of the underlying database "
                         "physically allocated in bytes."}),
           storage_bytes_ = one({"apiserver_storage_size_bytes", "gauge",
                                 "[STABLE] Size of the storage database file "
                                 "physically allocated in bytes."});
};

} // namespace troupe::actors::store
