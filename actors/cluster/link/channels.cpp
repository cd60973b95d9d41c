#include "actors/cluster/link/channels.hpp"
#include "actors/framework/base/send.hpp"
#include "storage/raft/encoding.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::link {

void channels::open(const store::member_actor& member) {
  std::lock_guard guard(mutex_);
  std::erase_if(members_, [](auto& each) { return !each.second.lock(); });
  members_[member.id()] = member;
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
  store::member_actor member;
  {
    std::lock_guard guard(mutex_);
    if (auto found = members_.find(to); found != members_.end()) member = found->second.lock();
  }
  if (!member) return; // It has ended, and the sender will hear of that.
  auto message = storage::raft::decode_envelope(said);
  if (!message) return spdlog::warn("link: raft_message_invalid bytes={}", said.size());
  actors::notify(member, peer_atom::value, share(std::move(*message)));
}

} // namespace troupe::actors::link
