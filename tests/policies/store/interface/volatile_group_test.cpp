#include "policies/store/interface/volatile_group.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

using ids = std::vector<std::uint64_t>;

/// Nodes 1 to 3 have their first lives, in this order, and vote.
volatile_group three() {
  auto g = with_life(with_life(with_life({}, 1, {}), 2, {}), 3, {});
  return *with_voters(g, {member_id(1, 1), 1, {{member_id(1, 1), member_id(2, 2), member_id(3, 3)}}});
}
volatile_group after(volatile_group g, const std::vector<std::uint64_t>& restarts,
                     const std::set<std::uint64_t>& removed = {}) {
  for (auto node : restarts) g = with_life(std::move(g), node, removed);
  return g;
}

TEST(volatile_group, ids_of_members_tell_their_nodes) {
  EXPECT_EQ(node_of(member_id(7, 12)), 7U);
  EXPECT_EQ(node_of(7), 7U) << "a shard that forgets nothing has the nodes' own ids";
  EXPECT_NE(member_id(7, 12), member_id(7, 13));
}

TEST(volatile_group, whoever_comes_first_begins_it) {
  auto g = with_life({}, 5, {});
  auto first = *member_of(g, 5);
  EXPECT_TRUE(founds(g, first));
  EXPECT_EQ(g.losses, 0) << "there was nothing to lose";
  g = with_life(g, 6, {});
  EXPECT_FALSE(founds(g, *member_of(g, 6)));
  EXPECT_TRUE(founds(g, first)) << "also if it learns of that late";
  EXPECT_FALSE(founds(*with_voters(g, {first, 1, {{first, *member_of(g, 6)}}}), first)) << "others are in it now";
}

TEST(volatile_group, the_only_voter_answers_who_misses_it) {
  auto g = with_life(with_life({}, 1, {}), 2, {});
  const auto voter = *member_of(g, 1), other = *member_of(g, 2);
  EXPECT_FALSE(is_missed(g, voter));
  g = with_waiting(g, other, true);
  EXPECT_TRUE(gives_up(g, other, {})) << "a dead one would not answer";
  EXPECT_TRUE(is_missed(g, voter));
  EXPECT_FALSE(is_missed(g, other));
  EXPECT_EQ(with_answer(g, other), g) << "only the voter knows";
  g = with_answer(g, voter);
  EXPECT_FALSE(gives_up(g, other, {}));
  EXPECT_FALSE(is_missed(with_waiting(three(), member_id(2, 2), true), member_id(1, 1))) << "others can elect";
}

TEST(volatile_group, a_restart_makes_another_member) {
  auto g = three();
  auto before = *member_of(g, 2);
  EXPECT_FALSE(gone(g, before));
  g = with_life(g, 2, {});
  EXPECT_TRUE(gone(g, before));
  EXPECT_FALSE(gone(g, *member_of(g, 2)));
  EXPECT_GT(*member_of(g, 2), before);
}

TEST(volatile_group, goes_on_until_a_majority_has_forgotten) {
  struct row {
    std::string says;
    volatile_group group;
    std::int64_t losses;
  };
  auto five = *with_voters(after(three(), {4, 5}), {member_id(1, 1), 2, {{member_id(1, 1), member_id(2, 2),
                                                                           member_id(3, 3), member_id(4, 4),
                                                                           member_id(5, 5)}}});
  auto growing = *with_voters(after({}, {1, 2, 3}), {member_id(1, 1), 1, {{member_id(1, 1)},
                                                                            {member_id(1, 1), member_id(2, 2),
                                                                             member_id(3, 3)}}});
  for (auto& r : std::vector<row>{
         {"one of three", after(three(), {2}), 0},
         {"the same one twice", after(three(), {2, 2}), 0},
         {"two of three", after(three(), {2, 3}), 1},
         {"all, of which the last finds a group again", after(three(), {1, 2, 3}), 1},
         {"two of five", after(five, {1, 2}), 0},
         {"three of five", after(five, {1, 2, 3}), 1},
         {"a standby is no voter", after(after(three(), {4}), {4, 2}), 0},
         {"one of three, another has left the cluster for good", after(three(), {2}, {3}), 1},
         {"nobody knows whether one or three vote: those who came are not enough", after(growing, {2, 3}), 0},
         {"until the one has gone, too", after(growing, {2, 1}), 1},
       })
    EXPECT_EQ(r.group.losses, r.losses) << r.says;
}

TEST(volatile_group, a_new_one_begins_above_all_revisions_and_without_the_members_of_the_old) {
  auto old = with_revisions(three(), 50'000'000);
  auto g = after(old, {2, 3});
  EXPECT_GE(g.begun_at, old.reserved);
  EXPECT_GT(g.reserved, g.begun_at + revisions_margin);
  EXPECT_TRUE(founds(g, *member_of(g, 3))) << "who made the loss certain";
  EXPECT_FALSE(member_of(g, 1)) << "it remembers what is no more";
  EXPECT_FALSE(member_of(g, 2)) << "the old leader may have taken it in";
  EXPECT_TRUE(member_of(with_life(g, 2, {}), 2));
}

TEST(volatile_group, only_the_newest_leader_of_the_group_tells_who_votes) {
  auto g = three();
  const auto one = member_id(1, 1), two = member_id(2, 2), three_ = member_id(3, 3);
  EXPECT_EQ(with_voters(g, {two, 2, {{one, two}}})->voters, (std::vector<ids>{{one, two}}));
  struct row {
    std::string says;
    volatile_group group;
    ballot told;
  };
  for (auto& r : std::vector<row>{
         {"an earlier term", *with_voters(g, {two, 5, {{one, two}}}), {one, 4, {{one}}}},
         {"a leader that has restarted since", with_life(g, 1, {}), {one, 9, {{one}}}},
         {"a leader of a lost group", after(g, {2, 3}), {one, 9, {{one}}}},
         {"a voter of a lost group", after(g, {2, 3}), {*member_of(after(g, {2, 3}), 3), 9, {{three_}}}},
         {"nobody votes", g, {one, 9, {{}}}},
         {"nothing is told", g, {one, 9, {}}},
       })
    EXPECT_FALSE(with_voters(r.group, r.told)) << r.says;
}

TEST(volatile_group, who_remembers_gives_up_only_if_it_is_hopeless) {
  auto waiting = [](volatile_group g, const ids& nodes) {
    for (auto n : nodes) g = with_waiting(g, *member_of(g, n), true);
    return g;
  };
  struct row {
    std::string says;
    volatile_group group;
    std::uint64_t node;
    bool gives_up;
    std::set<std::uint64_t> removed = {};
  };
  auto five = *with_voters(after(three(), {4, 5}), {member_id(1, 1), 2, {{member_id(1, 1), member_id(2, 2),
                                                                           member_id(3, 3), member_id(4, 4),
                                                                           member_id(5, 5)}}});
  auto alone = with_life(with_life({}, 1, {}), 2, {});
  for (auto& r : std::vector<row>{
         {"one forgot, one is away, one waits", waiting(after(three(), {2}), {1}), 1, true},
         {"it does not wait", after(three(), {2}), 1, false},
         {"both others may come back", waiting(three(), {1}), 1, false},
         {"two that remember can elect one of them", waiting(after(three(), {2}), {1, 3}), 1, false},
         {"nobody forgot anything", waiting(three(), {1, 2, 3}), 1, false},
         {"what the one that forgot does is of no use", waiting(after(three(), {2}), {2}), 2, false},
         {"one of five forgot, two wait, two are away", waiting(after(five, {3}), {1, 2}), 2, true},
         {"one of five forgot, one waits, three are away", waiting(after(five, {3}), {1}), 1, false},
         {"one was removed, one is away", waiting(three(), {1}), 1, true, {2}},
         {"the only voter is away, and promised nothing", waiting(alone, {2}), 2, true},
       })
    EXPECT_EQ(gives_up(r.group, *member_of(r.group, r.node), r.removed), r.gives_up) << r.says;
  auto begun = with_life(waiting(alone, {2}), 2, {});
  EXPECT_TRUE(founds(begun, *member_of(begun, 2)));
  EXPECT_TRUE(with_waiting(waiting(alone, {2}), *member_of(alone, 2), false).waiting.empty());
}

TEST(volatile_group, of_a_restored_cluster_waits_for_nobody_of_before) {
  auto old = forsaken(three());
  EXPECT_FALSE(member_of(old, 1));
  auto g = with_life(old, 1, {});
  EXPECT_TRUE(founds(g, *member_of(g, 1)));
  EXPECT_GE(g.begun_at, old.reserved);
  EXPECT_EQ(g.losses, 0) << "what was there is elsewhere now";
}

TEST(volatile_group, reserves_revisions_before_they_run_out) {
  auto g = three();
  EXPECT_EQ(with_revisions(g, 1'000), g);
  auto more = with_revisions(g, g.reserved - revisions_margin);
  EXPECT_GE(more.reserved, g.reserved - revisions_margin + revisions_step);
  EXPECT_EQ(with_revisions(more, 1'000), more) << "never less";
}

} // namespace
} // namespace troupe::policies::cluster
