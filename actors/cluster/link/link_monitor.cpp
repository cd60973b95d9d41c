#include "actors/cluster/link/link_monitor.hpp"
#include "actors/cluster/link/gateway.hpp"
#include "actors/framework/health/reporter.hpp"

namespace troupe::actors::link {

void link_monitor::start(policies::cluster::node_identity own, std::shared_ptr<channels> raft_channels,
                         const environment& env) {
  slow_network_ = std::make_unique<impairment_flag>(env.fitness(), impairment::slow_network);
  own_ = std::move(own);
  channels_ = std::move(raft_channels);
  // The minimum exceeds the entries that the largest leader sends ahead.
  if (channels_) channels_->set_inbox_limit(env.memory()->share(16, 20 << 20, 64 << 20));
}

void link_monitor::add(const policies::cluster::node_identity& peer, const caf::node_id& process,
                       const caf::actor& own_gateway, const net::link::channel_ptr& connection) {
  connection->set_process(caf::to_string(process));
  links_[peer.id] = monitored_link{peer, own_gateway, connection};
  timer_.start(policies::cluster::link_probe_interval);
}

void link_monitor::remove(std::uint64_t node) {
  if (const auto removed = links_.extract(node)) report_overflow(removed.mapped());
}

void link_monitor::check() {
  const health::reporter problems(owner_.self());
  const auto before = std::exchange(raised_, history_.end_round(own_));
  for (const auto& [subject, cause] : before)
    if (!raised_.contains(subject)) problems.clear(health::link_slow, subject);
  for (const auto& [subject, cause] : raised_)
    problems.raise(health::link_slow, subject, cause);
  std::size_t bytes = channels_ ? channels_->inbox_bytes() : 0;
  std::uint64_t traffic = 0;
  for (const auto& [node, each] : links_) {
    const auto carried = each.connection->take_traffic_bytes();
    traffic += carried;
    bytes += each.connection->queued_bytes();
    report_overflow(each);
    if (own_.control_plane || links_.size() > 1) send_probe(each, carried);
  }
  recent_bytes_ = std::max(traffic, recent_bytes_ - (recent_bytes_ / 4));
  const bool has_backlog = bytes > net::link::send_queue::congested_bytes;
  if (!history_.impairs_host(0))
    slow_network_->set(false);
  else if (own_.control_plane && !has_backlog && history_.impairs_host(recent_bytes_))
    slow_network_->set(true);
  memory_.set(bytes, links_.size());
  if (channels_ && channels_->take_overflow())
    problems.record(health::link_overflow, "nodes/" + own_.name,
                    "Raft messages were dropped, because the store did not process them in time");
  if (!links_.empty() || !history_.empty()) timer_.start(policies::cluster::link_probe_interval);
}

/// The gateway sends the probe, because a worker can address any actor that has written to it.
void link_monitor::send_probe(const monitored_link& target, std::uint64_t traffic) {
  const auto record = [this, traffic, peer = target.peer](bool is_slow) {
    if (history_.record(peer, is_slow, traffic) && own_.control_plane && peer.control_plane)
      timer_.restart(std::chrono::milliseconds(100));
  };
  send_request(owner_, target.own_gateway, policies::cluster::link_probe_interval, round_trip_atom::value)
      .then(record, [](caf::error&) {}); // The link has closed or is not ready, so this round has no result.
}

void link_monitor::report_overflow(const monitored_link& target) const {
  if (const auto cause = target.connection->take_overflow(); !cause.empty())
    health::reporter(owner_.self()).record(health::link_overflow, "links/" + own_.name + "," + target.peer.name, cause);
}

} // namespace troupe::actors::link
