#pragma once
#include "policies/framework/node_record.hpp"
#include <cstdint>
#include <set>
#include <string>
#include <vector>

/// The way of a control-plane node out of the cluster: first its vote goes to others in every shard of the store, then
/// its record is marked, and only that cuts its links. So nobody who is cut off is ever needed for a majority.
namespace troupe::policies::joining {

/// A shard of the store as its member beside the observer knows it. Members are named by their nodes.
struct shard_votes {
  std::uint32_t shard = 0;
  std::uint64_t leader = 0; ///< 0: none is known
  bool changing = false;    ///< a change of the members is not committed yet
  std::set<std::uint64_t> voters;
  std::set<std::uint64_t> hosts{}; ///< Empty if the shard is on all nodes with the store
  std::set<std::uint64_t> learners{};
};

struct departure_view {
  std::vector<cluster::node_record> nodes;
  std::set<std::uint64_t> reachable; ///< nodes whose member of the store answers, with that of the observer
  std::vector<shard_votes> shards;
  bool stays = false; ///< The node gives up only the store, and stays in the cluster.
};

struct departure {
  enum class verdict : std::uint8_t {
    free,    ///< nothing hangs on it any more
    wait,    ///< others take over what it does; `why` says what is still open
    refused, ///< nobody could
  };
  verdict what = verdict::free;
  std::string why;
};

/// Whether the store can do without that node now.
[[nodiscard]] departure judge_departure(std::uint64_t node, const departure_view& view);

} // namespace troupe::policies::joining
