#include "policies/store/interface/history_chain.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

history_chain extended_chain(history_chain chain, std::uint64_t random, std::uint64_t term, std::uint64_t last_index) {
  chain.extend(random, term, last_index);
  return history_chain::decode(chain.encode()).value();
}

TEST(history_chain, a_restart_keeps_every_position) {
  const auto before = extended_chain({}, 100, 2, 1);
  const auto seen = before.position_of(2, 50).value();
  EXPECT_TRUE(before.contains(seen, 50));
  EXPECT_TRUE(extended_chain(extended_chain(before, 200, 3, 50), 300, 4, 60).contains(seen, 61));
}

TEST(history_chain, a_copy_lacks_later_positions_however_much_it_writes) {
  const auto original = extended_chain({}, 100, 2, 1);
  const auto copy = extended_chain(original, 200, 3, 49);
  EXPECT_TRUE(copy.contains(original.position_of(2, 49).value(), 1'000'000));
  EXPECT_FALSE(copy.contains(original.position_of(2, 50).value(), 1'000'000));
  EXPECT_FALSE(original.contains(original.position_of(2, 50).value(), 49)) << "a copy that has not restarted";
}

TEST(history_chain, two_copies_with_the_same_term_and_index_differ) {
  const auto original = extended_chain({}, 100, 2, 1);
  const auto first = extended_chain(original, 200, 3, 49), second = extended_chain(original, ~std::uint64_t{0}, 3, 49);
  EXPECT_FALSE(first.contains(second.position_of(3, 55).value(), 55));
  EXPECT_FALSE(second.contains(first.position_of(3, 55).value(), 55));
  EXPECT_TRUE(second.contains(second.position_of(3, 55).value(), 55));
}

TEST(history_chain, a_term_without_a_history_has_no_position) {
  EXPECT_FALSE(history_chain().position_of(1, 5));
  EXPECT_FALSE(extended_chain({}, 0, 2, 1).position_of(3, 5));
  EXPECT_NE(extended_chain({}, 0, 2, 1).position_of(2, 5).value().history, 0U);
}

TEST(history_chain, drops_the_oldest_ancestor_at_its_limit) {
  auto chain = extended_chain({}, 4, 1, 0);
  const auto oldest = chain.position_of(1, 1).value();
  for (std::uint64_t term = 2; term <= history_chain::length_max; ++term)
    chain.extend(4 * term, term, term);
  EXPECT_TRUE(chain.contains(oldest, 1'000));
  chain.extend(1'000'000, 1'000, 1'000);
  EXPECT_FALSE(chain.contains(oldest, 1'001));
}

TEST(history_chain, encodings_round_trip_and_reject_damage) {
  const history_report report{false, history_position{(std::uint64_t{1} << 63) - 1, 7}, 9};
  EXPECT_EQ(decode_history_report(encode(report)).value(), report);
  EXPECT_EQ(decode_history_report(encode(history_report{.revision = 1})).value(), history_report{.revision = 1});
  EXPECT_EQ(decode_history_position(encode(*report.position)), report.position);
  for (const auto* damaged : {"", "[]", "17", R"({"histories":[{}]})", R"({"history":-1,"revision":-1})"}) {
    EXPECT_FALSE(history_chain::decode(damaged).has_value()) << damaged;
    EXPECT_FALSE(decode_history_report(damaged).has_value()) << damaged;
    EXPECT_FALSE(decode_history_position(damaged)) << damaged;
  }
}

TEST(followed_history, informers_relist_only_if_they_may_have_abandoned_objects) {
  const history_position seen{1, 10}, later{1, 20}, child{3, 20};
  const struct {
    const char* name;
    followed_history worker;
    history_report report;
    bool relists;
    std::optional<history_position> adopted;
  } rows[] = {
      {"first report", {}, {true, seen}, false, seen},
      {"a link returns", {seen, true}, {true, later}, false, later},
      {"an election while linked", {seen, false}, {true, child}, false, child},
      {"an election while isolated", {seen, true}, {true, child}, true, child},
      {"isolated before the first report", {std::nullopt, true}, {true, seen}, true, seen},
      {"a rollback", {later, false}, {false, seen}, true, seen},
      {"a rollback to before the chain", {seen, true}, {false}, true, std::nullopt},
      {"an older release leads", {seen, false}, {true}, false, seen},
  };
  for (auto row : rows) {
    EXPECT_EQ(row.worker.follow(row.report), row.relists) << row.name;
    EXPECT_EQ(row.worker.position, row.adopted) << row.name;
    EXPECT_FALSE(row.worker.follow({true, row.report.position})) << row.name;
  }
}

} // namespace
} // namespace troupe::policies::cluster
