#include "actors/cluster/link/channels.hpp"
#include "actors/framework/base/send.hpp"
#include "storage/raft/encoding.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::link {

void channels::open(const store::member_actor& member) {
  std::lock_guard guard(mutex_);
  std::erase_if(members_, [](auto& each) { return !each.second.member.lock(); });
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
  }
  using net::link::haste;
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
}

void channels::arrived(std::uint64_t to, std::string_view said) {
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
  const auto size = said.size() + overhead_bytes;
  *target.bytes += size;
  auto owner = std::make_unique<const storage::raft::envelope>(std::move(*message));
  const auto* contents = owner.get();
  auto release = [kept = std::move(owner), bytes = std::move(target.bytes), size](const auto*) { *bytes -= size; };
  std::shared_ptr<const storage::raft::envelope> counted(contents, std::move(release));
  actors::notify(member, peer_atom::value, shared<storage::raft::envelope>(std::move(counted)));
}

} // namespace troupe::actors::link
