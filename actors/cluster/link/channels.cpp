#include "actors/cluster/link/channels.hpp"
#include "actors/cluster/link/trailer.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/stamp.hpp"
#include "actors/framework/base/vitals.hpp"
#include "storage/raft/encoding.hpp"
#include <spdlog/spdlog.h>

// Raft tolerates lost, duplicated and reordered messages, so a channel can open or close at any time. Peers negotiate
// channels with ALPN and otherwise use CAF, so rolling upgrades work. A separate connection, as in etcd, would need its
// own lifecycle. Running the store on the link's thread was no faster, and a stalled disk would block all of the node's
// links.

namespace troupe::actors::link {

namespace {
/// A frame for this ID has the causes of the next one. No actor has the ID, so older releases ignore the frame.
constexpr std::uint64_t causes_receiver = 0;
} // namespace

void channels::open(const store::member_actor& member) {
  std::lock_guard guard(mutex_);
  std::erase_if(members_, [](auto& each) { return !each.second.member.lock(); });
  std::erase_if(remote_members_, [this](const auto& each) { return !members_.contains(each.first.first); });
  spans_ = tracing::span_buffer::of(member.home_system());
  auto& added = members_[member.id()];
  added.member = member;
  added.bytes = std::make_shared<std::atomic<std::size_t>>(0);
}

std::size_t channels::inbox_bytes() {
  const std::lock_guard guard(mutex_);
  std::size_t sum = 0;
  for (const auto& [id, each] : members_)
    sum += *each.bytes;
  return sum;
}

bool channels::carry(const store::member_actor& to, const storage::raft::envelope& message, bool may_wait) {
  net::link::channel_ptr link;
  {
    std::lock_guard guard(mutex_);
    auto found = links_.find(to.node());
    if (found == links_.end()) return false;
    link = found->second;
    remote_members_[{tracing::current_sender().id, message.to.value}] = {to.node(), to.id()};
  }
  using net::link::haste;
  if (const auto buffer = tracing::has_causes() ? spans() : nullptr) {
    const trailer causes{.changes = take_raft_causes(*buffer, to.id(), message)};
    if (!causes.changes.empty() && !link->say(causes_receiver, encode_trailer(causes), haste::soon)) return false;
  }
  return link->say(to.id(), storage::raft::encode(message), may_wait ? haste::soon : haste::now);
}

net::link::hearer channels::hearer() {
  return [weak = weak_from_this()](std::uint64_t to, std::string_view said) {
    if (auto me = weak.lock()) me->arrived(to, said);
  };
}

void channels::joined(const caf::node_id& process, net::link::channel_ptr link) {
  std::lock_guard guard(mutex_);
  links_[process] = std::move(link);
}

void channels::left(const caf::node_id& process) {
  std::lock_guard guard(mutex_);
  links_.erase(process);
  std::erase_if(remote_members_, [&](const auto& each) { return each.second.process == process; });
}

std::shared_ptr<tracing::span_buffer> channels::spans() {
  const std::lock_guard guard(mutex_);
  return spans_.lock();
}

channels::remote_member channels::sender_of(std::uint64_t to, const storage::raft::envelope& message) {
  const std::lock_guard guard(mutex_);
  const auto found = remote_members_.find({to, message.from.value});
  return found == remote_members_.end() ? remote_member() : found->second;
}

void channels::causes_arrived(std::string_view encoded) {
  const auto buffer = spans();
  if (!buffer) return;
  const auto causes = decode_trailer(encoded, buffer->now_ns());
  if (!causes) return spdlog::warn("link: trailer_invalid bytes={}", encoded.size());
  for (const auto& each : causes->changes)
    buffer->add_cause(each.key, each.cause);
}

void channels::arrived(std::uint64_t to, std::string_view said) {
  if (to == causes_receiver) return causes_arrived(said);
  constexpr std::size_t overhead_bytes = 256;
  inbox target;
  {
    std::lock_guard guard(mutex_);
    if (auto found = members_.find(to); found != members_.end()) target = found->second;
  }
  const store::member_actor member = target.member.lock();
  if (!member) return; // It has ended, and the sender will hear of that.
  if (*target.bytes >= inbox_limit_) return has_overflowed_.store(true);
  auto message = storage::raft::decode_envelope(said);
  if (!message) return spdlog::warn("link: raft_message_invalid bytes={}", said.size());
  const auto from = sender_of(to, *message);
  if (from.process) note_received_bytes(to, from.actor, process_key(from.process), said.size());
  const delivery_scope delivery({}, {from.actor, "store"}, from.process);
  const auto size = said.size() + overhead_bytes;
  *target.bytes += size;
  auto owner = std::make_unique<const storage::raft::envelope>(std::move(*message));
  const auto* contents = owner.get();
  auto release = [kept = std::move(owner), bytes = std::move(target.bytes), size](const auto*) { *bytes -= size; };
  std::shared_ptr<const storage::raft::envelope> counted(contents, std::move(release));
  actors::notify(member, peer_atom::value, shared<storage::raft::envelope>(std::move(counted)));
}

} // namespace troupe::actors::link
