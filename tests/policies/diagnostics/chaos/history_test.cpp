#include "policies/diagnostics/chaos/history.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

change put(revision at, std::string key, std::string value) {
  return {at, std::move(key), std::make_shared<const std::string>(std::move(value))};
}

TEST(store_history, members_that_tell_the_same_in_order_are_right) {
  store_history h;
  for (std::uint64_t who : {1, 2}) {
    EXPECT_EQ(h.told(who, put(2, "a", "x")), "");
    EXPECT_EQ(h.told(who, put(3, "a", "y")), "");
    EXPECT_EQ(h.told(who, put(3, "b", "y")), "") << "one transaction, two keys";
    EXPECT_EQ(h.told_by(who), 3);
  }
  EXPECT_EQ(*h.last("a")->value, "y");
  EXPECT_EQ(h.told_by(3), 0);
  EXPECT_EQ(h.told(1, {4, "a", nullptr}), "");
  ASSERT_EQ(h.below("").size(), 1u) << "what is deleted is not there";
  EXPECT_EQ(h.below("b").front()->at, 3);
  EXPECT_TRUE(h.below("c").empty());
}

TEST(store_history, a_renewal_window_allows_gaps_but_no_reuse_and_no_other_holder) {
  const auto lease = [](revision at, const std::string& holder, const std::string& second) {
    return put(at, "/registry/leases.coordination.k8s.io/default/a",
               R"({"spec":{"leaseDurationSeconds":15,"holderIdentity":")" + holder +
                   R"(","renewTime":"2026-01-01T00:00:)" + second + R"(.000000Z"}})");
  };
  store_history h;
  EXPECT_EQ(h.told(1, lease(2, "a", "10")), "");
  EXPECT_EQ(h.told(1, put(3, "/troupe/renewals/0", "{}")), "");
  EXPECT_EQ(h.told(1, lease(5, "a", "11")), "");
  EXPECT_NE(h.told(1, lease(5, "a", "12")), "");
  EXPECT_NE(h.told(1, lease(6, "b", "12")), "");
  EXPECT_NE(h.told(1, {4, "/troupe/renewals/0", nullptr}), "");
  EXPECT_EQ(h.told(1, {99, "/troupe/renewals/0", nullptr}), "");
}

TEST(store_history, a_gap_a_repetition_and_another_story_are_noticed) {
  store_history h;
  EXPECT_EQ(h.told(1, put(2, "a", "x")), "");
  EXPECT_EQ(h.told(1, put(4, "a", "y")), "member 1 reported revision 4 after revision 2: a gap");
  EXPECT_EQ(h.told(1, put(1, "a", "y")), "member 1 reported revision 1 after revision 2");
  EXPECT_EQ(h.told(2, put(2, "a", "z")),
            "member 2 reported revision 2 of a where another member reported revision 2 of a, with a different value");
  EXPECT_EQ(h.told(3, put(3, "a", "z")),
            "member 3 reported revision 3 of a where another member reported revision 2 of a");
}

TEST(store_history, a_member_may_have_compacted_what_another_one_told) {
  store_history h;
  for (revision at : {2, 3, 4}) EXPECT_EQ(h.told(1, put(at, "a", std::to_string(at))), "");
  EXPECT_EQ(h.skipped(2, 3), "");
  EXPECT_EQ(h.told_by(2), 3);
  EXPECT_EQ(h.told(2, put(4, "a", "4")), "");
  EXPECT_EQ(h.skipped(2, 2), "") << "it knows more";
  EXPECT_EQ(h.told_by(2), 4);
  EXPECT_EQ(h.skipped(2, 9), "member 2 has compacted revision 9, but the highest reported revision is 4");
}

TEST(write_ledger, what_was_acknowledged_is_there_and_what_was_refused_is_not) {
  store_history h;
  EXPECT_EQ(h.told(1, put(2, "a", "one")), "");
  EXPECT_EQ(h.told(1, put(3, "a", "two")), "");
  write_ledger good;
  good.acknowledged("a", 2, "one");
  good.refused("a", "three");
  EXPECT_EQ(good.verify(h), "");
  write_ledger lost;
  lost.acknowledged("a", 4, "four");
  EXPECT_EQ(lost.verify(h), "the write of four that was acknowledged at revision 4 of a is lost");
  write_ledger other;
  other.acknowledged("a", 3, "one");
  EXPECT_EQ(other.verify(h), "revision 3 of a differs from the acknowledged write: it does not contain one");
  write_ledger conditional;
  conditional.acknowledged("a", 3, "two", 2);
  EXPECT_EQ(conditional.verify(h), "");
  conditional.acknowledged("a", 3, "two", 1);
  EXPECT_EQ(conditional.verify(h), "the write of two required a to be at revision 1, but it was at 2");
  write_ledger refused;
  refused.refused("a", "two");
  EXPECT_EQ(refused.verify(h), "the write of two to a was rejected, but is stored at revision 3");
}

TEST(write_ledger, a_refused_write_is_found_in_whatever_value_of_its_key_has_it) {
  store_history h;
  EXPECT_EQ(h.told(1, put(2, "a", R"({"data":{"x":"one","y":"two"}})")), "");
  EXPECT_EQ(h.told(1, {3, "a", nullptr}), "");
  EXPECT_EQ(h.told(1, put(4, "b", R"({"data":{"x":"three"}})")), "");
  write_ledger good;
  for (auto token : {"tw", "three", "one two"}) good.refused("a", token);
  EXPECT_EQ(good.verify(h), "") << "a part of another text, and what another key has";
  for (auto token : {"one", "two"}) {
    write_ledger wrong;
    wrong.refused("a", "four");
    wrong.refused("a", token);
    EXPECT_NE(wrong.verify(h), "") << token;
  }
}

TEST(leader_record, a_term_has_one_leader) {
  leader_record r;
  EXPECT_EQ(r.leads(1, 1), "");
  EXPECT_EQ(r.leads(1, 1), "");
  EXPECT_EQ(r.leads(2, 3), "");
  EXPECT_EQ(r.leads(1, 2), "members 1 and 2 were both leaders in term 1");
}

TEST(binding_record, a_pod_is_bound_once) {
  binding_record r;
  std::string fresh = R"({"metadata":{"uid":"u"},"spec":{}})", bound = R"({"metadata":{"uid":"u"},"spec":{"nodeName":"n"}})",
              moved = R"({"metadata":{"uid":"u"},"spec":{"nodeName":"m"}})", other = R"({"metadata":{"uid":"v"},"spec":{}})";
  EXPECT_EQ(r.changed("p", &fresh), "");
  EXPECT_EQ(r.changed("p", &bound), "");
  EXPECT_EQ(r.changed("p", &bound), "");
  EXPECT_EQ(r.bound(), 1u);
  EXPECT_EQ(r.changed("p", &moved), "p was bound to n and then to m");
  EXPECT_EQ(r.changed("p", &fresh), "p was bound to n and then to none");
  EXPECT_EQ(r.changed("p", &other), "p was replaced by another pod without being deleted");
  EXPECT_EQ(r.changed("p", nullptr), "");
  EXPECT_EQ(r.changed("p", &other), "") << "a new pod may take the name";
}

} // namespace
} // namespace troupe::policies::chaos
