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

} // namespace
} // namespace troupe::actors::store
