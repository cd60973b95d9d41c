#include "actors/cluster/link/link_monitor.hpp"
#include "actors/cluster/link/gateway.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/link_overflow.hpp"
#include "policies/framework/health/problems/link_slow.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>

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
  auto& added = links_[peer.id];
  withdraw_link_stats(owner_.self().id(), added.stats.process);
  added = monitored_link{peer, own_gateway, connection, {peer.name, process_key(process)}, owner_.self().clock().now()};
  publish_link_stats(owner_.self().id(), added.stats);
  timer_.start(policies::cluster::link_probe_interval);
}

void link_monitor::remove(std::uint64_t node) {
  const auto removed = links_.extract(node);
  if (!removed) return;
  report_overflow(removed.mapped());
  withdraw_link_stats(owner_.self().id(), removed.mapped().stats.process);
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
  for (auto& [node, each] : links_) {
    const auto carried = each.connection->take_traffic_bytes();
    traffic += carried;
    note_traffic(each, carried);
    bytes += each.connection->queued_bytes();
    report_overflow(each);
    if (own_.control_plane || links_.size() > 1) start_task(send_probe(node, carried));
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
task<> link_monitor::send_probe(std::uint64_t node, std::uint64_t traffic) {
  const auto peer = links_.at(node).peer;
  const auto sender = caf::actor_cast<gateway_actor>(links_.at(node).own_gateway);
  const caf::timespan timeout = policies::cluster::link_probe_interval;
  const auto sent = owner_.self().clock().now();
  const auto is_slow = co_await send_request(owner_, sender, timeout, round_trip_atom::value).or_error();
  if (!is_slow) co_return; // The link has closed or is not ready, so this round has no result.
  note_round_trip(node, owner_.self().clock().now() - sent, *is_slow);
  if (history_.record(peer, *is_slow, traffic) && own_.control_plane && peer.control_plane)
    timer_.restart(std::chrono::milliseconds(100));
}

void link_monitor::note_traffic(monitored_link& target, std::uint64_t bytes) const {
  const auto now = owner_.self().clock().now();
  const auto elapsed_ms = (now - std::exchange(target.counted_at, now)) / std::chrono::milliseconds(1);
  if (elapsed_ms > 0) target.stats.bytes_per_second = bytes * 1'000 / static_cast<std::uint64_t>(elapsed_ms);
  publish_link_stats(owner_.self().id(), target.stats);
}

void link_monitor::note_round_trip(std::uint64_t node, caf::timespan elapsed, bool timed_out) {
  const auto found = links_.find(node);
  if (found == links_.end()) return;
  auto& stats = found->second.stats;
  std::shift_left(stats.round_trips_ns.begin(), stats.round_trips_ns.end(), 1);
  stats.round_trips_ns.back() = static_cast<std::uint64_t>(elapsed.count());
  stats.timed_out = timed_out;
  publish_link_stats(owner_.self().id(), stats);
}

void link_monitor::report_overflow(const monitored_link& target) const {
  if (const auto cause = target.connection->take_overflow(); !cause.empty())
    health::reporter(owner_.self()).record(health::link_overflow, "links/" + own_.name + "," + target.peer.name, cause);
}

} // namespace troupe::actors::link
