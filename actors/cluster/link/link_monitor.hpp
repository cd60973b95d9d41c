#pragma once
#include "actors/cluster/link/channels.hpp"
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/task.hpp"
#include "actors/framework/base/vitals.hpp"
#include "policies/cluster/slow_links.hpp"
#include <caf/actor.hpp>

namespace troupe::actors::link {

/// Reports slow links, the memory of the links' queues, and their overflows. It runs in the links actor, and has no
/// timer while there are no links.
class link_monitor {
public:
  explicit link_monitor(actor_core& owner) : owner_(owner) {}

  /// `raft_channels` may be null.
  void start(policies::cluster::node_identity own, std::shared_ptr<channels> raft_channels, const environment& env);
  void add(const policies::cluster::node_identity& peer, const caf::node_id& process, const caf::actor& own_gateway,
           const net::link::channel_ptr& connection);
  void remove(std::uint64_t node);

private:
  struct monitored_link {
    policies::cluster::node_identity peer;
    caf::actor own_gateway;
    net::link::channel_ptr connection;
    link_stats stats;
    std::chrono::steady_clock::time_point counted_at;
  };
  void check();
  task<> send_probe(std::uint64_t node, std::uint64_t traffic);
  void note_traffic(monitored_link& target, std::uint64_t bytes) const;
  void note_round_trip(std::uint64_t node, caf::timespan elapsed, bool timed_out);
  void report_overflow(const monitored_link& target) const;

  actor_core& owner_;
  policies::cluster::node_identity own_;
  std::shared_ptr<channels> channels_;
  std::map<std::uint64_t, monitored_link> links_; ///< By node
  policies::cluster::slow_links history_;
  std::map<std::string, std::string> raised_;
  std::unique_ptr<impairment_flag> slow_network_;
  std::uint64_t recent_bytes_ = 0; ///< The peak traffic of a round. It decays, because buffers take time to drain.
  memory_account memory_{"link_queues"};
  actor_timer timer_{owner_, "check_links", [this] { check(); }};
};

} // namespace troupe::actors::link
