#include "actors/store/member/disk_guard.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "policies/framework/health/problems/disk_slow.hpp"
#include "policies/framework/health/problems/disk_unresponsive.hpp"
#include "policies/framework/health/problems/store_disk_full.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <utility>

// One second after any impairment of its host, a leader transfers the leadership to an unimpaired voter, if one can
// win. An impaired member campaigns only after 4 s without a leader, unless it reaches no unimpaired voter. While a
// write hangs, the member drops new entries and postpones its background work. A host with an impaired disk uses
// another host's member until its own has caught up.
//
// A leader also hands over if it has had no link for 3 s to a control-plane node that another one reaches, because that
// node could neither read nor write. Both ends of the broken link count as partitioned, and neither is impaired.

namespace troupe::actors::store {

disk_guard::disk_guard(replica& member, const store_config& config, membership_admin& membership,
                       std::shared_ptr<host_fitness> host, const voter_notices& notices)
    : member_(member), config_(config), membership_(membership), host_(std::move(host)), problems_(*member.self()),
      subject_(config.node_name.empty() ? member.subject() : "nodes/" + config.node_name), notices_(notices) {}

void disk_guard::write_started(bool syncs) {
  is_writing_ = true;
  is_syncing_ = syncs && !config_.forgetful;
  write_began_ = member_.now();
  ticked_ = {};
}

void disk_guard::write_finished() {
  is_writing_ = false;
  if (!is_syncing_) return;
  last_sync_ = std::min(member_.now() - write_began_, ticked_ + interval_);
  rating_.synced(last_sync_);
}

std::chrono::nanoseconds disk_guard::pending() const { return is_writing_ ? ticked_ : std::chrono::nanoseconds(0); }

void disk_guard::tick(std::chrono::nanoseconds interval) {
  interval_ = interval;
  if (is_writing_) ticked_ = std::min(ticked_ + interval, member_.now() - write_began_);
  rating_.advance(interval, pending());
  report_syncs();
  const auto level = member_.files()->disk_level();
  if (config_.shard == 0) report_space(level); // All shards share one reserve.

  // A volatile shard has no sync that would stop its writes before RocksDB blocks.
  const bool is_at_risk =
      level == storage::engine::disk_level::critical || (config_.forgetful && host_->has(impairment::disk_hung));
  is_spared_ = is_at_risk && !member_.is_leader() && membership_.has_quorum_without_self();
  if (!active(policies::mutations::bug::impaired_leader)) membership_.step_aside(!is_write_hung());
}

void disk_guard::report_syncs() {
  stalled_.set(rating_.is_stalled());
  hung_.set(rating_.is_hung());
  const bool is_hung = rating_.is_hung() && !active(policies::mutations::bug::unreported_disk);
  if (std::exchange(reported_hung_, is_hung) != is_hung)
    problems_.set(health::disk_unresponsive, subject_, is_hung ? "a write to the store's log has not returned" : "");
  const bool is_slow = rating_.is_slow() || (rating_.is_stalled() && !rating_.is_hung());
  if (std::exchange(reported_slow_, is_slow) != is_slow)
    problems_.set(health::disk_slow, subject_, is_slow ? "each sync of the store's log takes 400 ms or more" : "");
}

void disk_guard::report_space(storage::engine::disk_level level) {
  constexpr std::chrono::seconds recovery{5};
  const bool is_full = level != storage::engine::disk_level::ample;
  if (is_full) full_at_ = member_.now();
  if (level == reported_level_ || (!is_full && member_.now() < full_at_ + recovery)) return;
  reported_level_ = level;
  full_.set(is_full);
  if (!is_full) return problems_.clear(health::store_disk_full, subject_);
  const std::string rejected =
      level == storage::engine::disk_level::low ? "large new objects" : "new objects and large updates";
  problems_.raise(health::store_disk_full, subject_,
                  "the disk is full, so the store rejects " + rejected + " unless a quorum has space");
}

void disk_guard::watch_voters(const directory::directory_actor& providers) {
  if (!providers) return;
  for (const auto voter : member_.fsm().members().voters) {
    const auto node = policies::cluster::node_of(voter.value);
    if (voter.value == config_.self || voters_.contains(node)) continue;
    dependencies(member_.self(), providers).bind(roles::presence(node), voters_[node]);
  }
}

storage::engine::disk_level disk_guard::level_of_followers() const {
  using policies::cluster::voter_space;
  using storage::engine::disk_level;
  const auto has_low_disk = [this](const auto& voter) { return notices_.has_low_disk(voter.first); };
  if (std::ranges::none_of(voters_, has_low_disk)) return disk_level::ample;
  const auto& voters = member_.fsm().members().voters;
  std::vector<policies::cluster::follower_disk> followers;
  for (const auto voter : voters) {
    const auto found = voters_.find(policies::cluster::node_of(voter.value));
    if (found == voters_.end()) continue;
    auto& follower = followers.emplace_back();
    if (has_low_disk(*found))
      follower.space = notices_.has_critical_disk(found->first) ? voter_space::critical : voter_space::low;
    follower.is_fit = found->second && !host_->is_peer_impaired(found->first);
  }
  const auto space = policies::cluster::space_of_followers(followers, voters.size());
  if (space == voter_space::ample) return disk_level::ample;
  return space == voter_space::low ? disk_level::low : disk_level::critical;
}

bool disk_guard::drops(const raft::message& message) const {
  if (std::holds_alternative<raft::append_request>(message)) return is_suspended();
  if (!is_write_hung()) return false;
  const auto* vote = std::get_if<raft::vote_request>(&message);
  return (vote && vote->kind == raft::vote_kind::pre_vote) || std::holds_alternative<raft::timeout_now>(message) ||
         raft::term_of(message) < member_.fsm().term();
}

bool disk_guard::is_busy() const { return pending() >= std::chrono::seconds(1) || (is_spared_ && config_.forgetful); }

std::chrono::nanoseconds disk_guard::election_delay() const {
  return std::min<std::chrono::nanoseconds>(4 * last_sync_, std::chrono::seconds(2));
}

const std::string& disk_guard::loss() {
  if (config_.forgetful || member_.now() < next_loss_check_) return loss_;
  next_loss_check_ = member_.now() + std::chrono::milliseconds(10);
  loss_.clear();
  const auto& fsm = member_.fsm();
  if (fsm.members().voters.size() != 1) return loss_;
  const auto members = fsm.progress_of_members();
  if (std::ranges::count(members, true, &raft::progress_view::alive) > 1) return loss_; // A standby gets the write.
  loss_ = member_.files()->damage();
  // The replica manager checks the files only every few seconds.
  if (loss_.empty() && member_.kv().database().lost_directory()) loss_ = "its directory is missing";
  return loss_;
}

} // namespace troupe::actors::store
