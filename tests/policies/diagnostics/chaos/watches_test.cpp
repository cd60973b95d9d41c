#include "policies/diagnostics/chaos/history.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

namespace json = api::json;

struct watch_records : testing::Test {
  store_history h;
  watch_record w;
  void SetUp() override {
    store("/c/ns/a", R"({"data":{"x":"1"}})");
    store("/other/ns/a", "{}");
    store("/c/ns/a", R"({"data":{"x":"2"}})");
    store("/c/ns/b", R"({"data":{"x":"3"}})");
    store("/c/ns/a", nullptr);
  }
  void store(const char* key, const char* value) {
    change c{++last, key, value ? std::make_shared<const std::string>(value) : nullptr};
    EXPECT_EQ(h.told(1, c), "");
  }
  std::string tell(revision at, const char* name, const char* x) {
    if (!x) return w.told(at, name, nullptr);
    json::object o{{"data", {{"x", x}}}, {"metadata", {{"resourceVersion", std::to_string(at)}}}};
    return w.told(at, name, &o);
  }
  std::string first_problem() const {
    const auto found = w.verify(h, "/c/");
    return found.empty() ? w.lag(h, "/c/") : found;
  }
  revision last = 0;
};

TEST_F(watch_records, the_whole_history_of_the_type_holds_and_a_list_spares_what_was_before) {
  w.listed(1);
  EXPECT_EQ(tell(3, "a", "2"), "");
  EXPECT_EQ(w.seen(), 3);
  w.listed(4);
  EXPECT_EQ(tell(5, "a", nullptr), "");
  EXPECT_EQ(first_problem(), "");
}

TEST_F(watch_records, what_is_left_out_twice_changed_or_in_the_wrong_order_is_found) {
  w.listed(0);
  EXPECT_EQ(tell(1, "a", "1"), "");
  EXPECT_EQ(tell(4, "b", "3"), "");
  EXPECT_EQ(tell(3, "a", "2"), "revision 3 was delivered after 4");
  EXPECT_EQ(first_problem(), "revision 3 of ns/a was not delivered");
  w = {};
  w.listed(3);
  EXPECT_EQ(tell(4, "b", "4"), "");
  EXPECT_EQ(first_problem(), "revision 4 of ns/b was delivered with different content");
  w = {};
  w.listed(3);
  EXPECT_EQ(tell(4, "b", "3"), "");
  EXPECT_EQ(tell(4, "b", "3"), "");
  EXPECT_EQ(first_problem(), "revision 4 was delivered, but does not exist");
}

TEST_F(watch_records, a_list_does_not_hide_what_was_wrong_before_and_silence_is_wrong) {
  w.listed(0);
  EXPECT_EQ(tell(3, "a", "2"), "");
  w.listed(5);
  EXPECT_EQ(first_problem(), "revision 1 of ns/a was not delivered");
  w = {};
  w.listed(4);
  EXPECT_EQ(first_problem(), "nothing was delivered after revision 4, but revision 5 exists");
}

TEST(watch_record_test, rejects_each_gap_of_a_type_that_moves) {
  std::vector<store_history> shards(3);
  revision at = 0;
  for (const std::uint32_t shard : {0U, 0U, 1U, 1U, 0U, 0U, 2U}) {
    shards[shard].allow_gaps(4);
    EXPECT_EQ(shards[shard].told(1, {++at, "/c/ns/a", std::make_shared<const std::string>("{}"), shard}), "");
  }
  const auto violation_after = [merged = store_history::merge(shards)](const std::vector<revision>& delivered) {
    watch_record watch;
    watch.listed(0);
    const api::json::object content;
    for (const auto each : delivered)
      EXPECT_EQ(watch.told(each, "a", &content), "");
    return watch.verify(merged, "/c/");
  };
  EXPECT_EQ(violation_after({1, 2, 3, 4, 5, 6, 7}), "");
  const std::vector<std::vector<revision>> gaps{{1, 2, 5, 6, 7}, {1, 5}, {1, 2, 6}, {1, 2, 3, 5}, {1, 2, 3, 4, 7}, {2}};
  for (const auto& delivered : gaps)
    EXPECT_NE(violation_after(delivered), "") << testing::PrintToString(delivered);
}

} // namespace
} // namespace troupe::policies::chaos
