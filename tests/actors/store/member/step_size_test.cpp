#include "tests/actors/store/member/fixture.hpp"

namespace troupe::actors::store {
namespace {

struct step_size_test : test::store_test {
  std::int64_t keys_left() {
    return files->state->range({.keys = mvcc::key_range::prefix("k"), .count_only = true}).value().count;
  }

  const std::string large = std::string(1 << 20, 'x');
};

TEST_F(step_size_test, one_tick_revokes_leases_with_8_mib) {
  for (mvcc::lease_id id = 1; id <= 10; ++id) {
    ASSERT_TRUE(call(mvcc::lease_grant_request{id, 1}));
    put("k" + std::to_string(id), large, id);
  }
  for (int tick = 0; tick < 100 && keys_left() == 10; ++tick)
    pass(50ms);
  EXPECT_EQ(keys_left(), 2);
  pass(5s);
  EXPECT_EQ(keys_left(), 0);
}

TEST_F(step_size_test, one_entry_deletes_8_mib_of_a_moved_type) {
  for (int i = 0; i < 10; ++i)
    put("k" + std::to_string(i), large);
  ASSERT_TRUE(call(mvcc::placement_request(mvcc::fence_request{"k"})));
  const mvcc::placement_request forget = mvcc::forget_request{"k", 64};
  EXPECT_NE(call(forget).value()->header_revision, 0);
  EXPECT_EQ(keys_left(), 3);
  EXPECT_EQ(call(forget).value()->header_revision, 0);
  EXPECT_EQ(keys_left(), 0);
}

TEST_F(step_size_test, the_log_is_trimmed_after_a_few_large_entries) {
  for (int i = 0; i < 17; ++i)
    put("k", large);
  pass(1s);
  EXPECT_EQ(files->log->first_index(), files->log->last_index() + 1);
}

TEST_F(step_size_test, a_burst_of_large_writes_leaves_room_for_small_ones_and_arrives_in_small_batches) {
  stop();
  settings = sized_for(settings, 256 << 20);
  start();
  const auto live = std::make_shared<inbox>(), late = std::make_shared<inbox>();
  ASSERT_TRUE(watch(watcher(live), {.keys = mvcc::key_range::prefix("k")}));
  write_group burst;
  for (int i = 0; i <= 20; ++i) {
    const mvcc::put_request request{.key = "k" + std::to_string(i), .value = mvcc::make_bytes(i < 20 ? large : "")};
    burst.requests.push_back(share(mvcc::txn_request{.success = {request}}));
  }
  const auto responses = ask<group_answers>(write_atom::value, std::move(burst)).value().answers;
  ASSERT_TRUE(responses[19].match_element<caf::error>(0));
  EXPECT_EQ(code_of(responses[19].get_as<caf::error>(0)), errc::overloaded);
  EXPECT_EQ(list("k20"), "k20=");
  EXPECT_EQ(keys_left(), 13);
  ASSERT_TRUE(watch(watcher(late), {.keys = mvcc::key_range::prefix("k"), .from = 1}));
  EXPECT_EQ(live->batches.size(), 13U);
  EXPECT_EQ(late->batches.size(), 13U);
  EXPECT_GT(put("k", large), 0);
}

} // namespace
} // namespace troupe::actors::store
