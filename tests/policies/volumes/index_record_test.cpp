#include "policies/volumes/index_record.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(index_record_test, keeps_its_format) {
  const std::string encoded =
      R"({"node":"n","handle":"h","reclaimPolicy":"Delete","labels":{"a":"b"},"annotations":{},"selected":"true",)"
      R"("scheduled":true,"spec":{"volumeName":"v"},"hook":true,"group":["c"],"caveat":"",)"
      R"("origin":{"mountPathLength":1,"created":2,"seen":3}})";
  EXPECT_EQ(index_record::decode(encoded).value().encode(), encoded);
  EXPECT_FALSE(index_record::decode(R"({"node":"n"})"));
}

TEST(index_record_test, a_hook_is_required_until_a_pod_waives_it) {
  const index_record with_hook{.needs_hook = true};
  for (const auto& record : {complete_record(with_hook, {}, {}), complete_record({}, {}, {.previous = with_hook}),
                             complete_record({}, {}, {.newest = with_hook})}) {
    EXPECT_TRUE(record.needs_hook);
    EXPECT_TRUE(record.caveat.starts_with("the pre hook was skipped"));
  }
  const auto waived = complete_record(with_hook, {.has_hook = false}, {});
  EXPECT_FALSE(waived.needs_hook);
  EXPECT_EQ(waived.caveat, "");
}

TEST(index_record_test, a_directory_that_a_mount_had_covered_gets_a_caveat) {
  earlier_records earlier{.previous = {.origin = {9, 20, 30}}, .is_same_repository = true};
  const saved_snapshot uncovered{.origin = volume_origin{1, 10, 40}}, recreated{.origin = volume_origin{1, 35, 40}};
  EXPECT_TRUE(complete_record({}, uncovered, earlier).caveat.starts_with("the volume's disk was not mounted"));
  EXPECT_EQ(complete_record({}, uncovered, earlier).origin.created, 20);
  EXPECT_EQ(complete_record({}, recreated, earlier).caveat, "");
  earlier.is_same_repository = false;
  EXPECT_EQ(complete_record({}, uncovered, earlier).caveat, "");
}

} // namespace
} // namespace troupe::policies::cluster
