#include "policies/volumes/repository_access.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(volume_backup_access, depends_on_the_kind_of_job) {
  using action = repository_access::action;
  EXPECT_TRUE(job_may_access(volume_job_kind::restore, {action::read, 0, "data/a"}));
  EXPECT_FALSE(job_may_access(volume_job_kind::restore, {action::remove, 0, "locks/a"}));
  EXPECT_FALSE(job_may_access(volume_job_kind::check, {action::write, 0, "index/a"}));
  EXPECT_FALSE(job_may_access(volume_job_kind::drill, {action::write, 0, "locks/a"}));
  EXPECT_TRUE(job_may_access(volume_job_kind::backup, {action::remove, 0, "locks/a"}));
  EXPECT_FALSE(job_may_access(volume_job_kind::backup, {action::remove, 0, "data/a"}));
  EXPECT_TRUE(job_may_access(volume_job_kind::prune, {action::remove, 0, "data/a"}));
}

TEST(repository_listing_test, omits_hidden_files) {
  const job_volume volume{.repository = "r/", .hidden = {"index/b"}};
  EXPECT_EQ(encode_listing(volume, {{"r/index/a", 1}, {"r/index/b", 2}}), R"([{"name":"a","size":1}])");
}

} // namespace
} // namespace troupe::policies::cluster
