#include "actors/cluster/link/channels.hpp"
#include "tests/actors/cluster/link/host.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::link {
namespace {

namespace raft = storage::raft;
/// Counts what reaches it.
struct member_state {
  static inline const char* name = "member";
};
store::member_actor::behavior_type member(stateful<member_state, store::member_actor::base>*,
                                          std::shared_ptr<std::atomic<int>> seen) {
  return {
      [=](peer_atom, const shared<raft::envelope>& m) {
        if (std::holds_alternative<raft::heartbeat>(m->body)) ++*seen;
      },
      [](store::forward_atom, const shared<store::mvcc::txn_request>&) { return shared<store::mvcc::txn_response>{}; },
      [](store::forward_atom, const shared<store::command_request>&) { return shared<store::command_response>{}; },
      [](store::can_renew_atom) { return true; },
      [](store::renew_atom, const shared<store::lease_renewal>&) { return true; },
      [](data_atom, const shared<store::snapshot_piece>&) { return std::uint32_t{0}; }};
}

const raft::envelope beat{{1}, {2}, raft::heartbeat{{3}, {4}, 5, 6}};

/// A host whose store has channels, with a member.
struct lane_host : host {
  explicit lane_host(const node_identity& who)
      : host(who, {}, 0, 5s, middleman_config{}.silence, std::make_shared<channels>()) {
    made->open(add("store/0/member/" + std::to_string(who.id), seen));
  }
  store::member_actor add(const std::string& role, const std::shared_ptr<std::atomic<int>>& count) {
    auto one = sys.spawn(member, count);
    offer(role, owned.emplace_back(caf::actor_cast<caf::actor>(one)));
    return one;
  }
  bool carries(const caf::actor& to, bool may_wait = false) {
    return made->carry(caf::actor_cast<store::member_actor>(to), beat, may_wait);
  }
  std::shared_ptr<std::atomic<int>> seen = std::make_shared<std::atomic<int>>(0);
};

TEST(channels, a_message_reaches_the_member_that_is_meant_as_long_as_the_link_lasts) {
  auto hidden = std::make_shared<std::atomic<int>>(0);
  lane_host a({1, "a", true});
  caf::actor there;
  {
    lane_host b({2, "b", true});
    b.add("store/0/member/9", hidden);
    a.knows({a.record(), b.record()});
    b.knows({a.record(), b.record()});
    ASSERT_TRUE(a.finds("store/0/member/2") && a.finds("store/0/member/9"));
    there = a.find("store/0/member/2");
    // The gateway can publish a member before the channel is registered.
    ASSERT_TRUE(eventually([&] { return a.carries(a.find("store/0/member/9")); }));
    ASSERT_TRUE(a.carries(there));
    ASSERT_TRUE(a.carries(there));
    EXPECT_TRUE(eventually([&] { return *b.seen == 2; }));
    ASSERT_TRUE(a.carries(there, true));
    EXPECT_TRUE(eventually([&] { return *b.seen == 3; })) << "nothing followed, and it went by itself";
    EXPECT_EQ(*hidden, 0) << "it was not opened for others";
    EXPECT_FALSE(a.carries(a.owned.front())) << "that one is in this process";
  }
  EXPECT_TRUE(eventually([&] { return !a.carries(there); })) << "the link is down";
  there = nullptr;
}

TEST(channels, none_leads_to_a_worker) {
  lane_host a({1, "a", true});
  host w({3, "w", false});
  a.knows({a.record(), w.record()});
  w.knows({a.record()});
  ASSERT_TRUE(a.finds("node/3"));
  EXPECT_FALSE(a.carries(a.find("node/3")));
}

} // namespace
} // namespace troupe::actors::link
