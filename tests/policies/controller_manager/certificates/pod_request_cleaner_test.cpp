#include "policies/controller_manager/certificates/pod_request_cleaner.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

TEST(pod_request_cleaner, deletes_a_request_after_15_minutes) {
  api::object_table all;
  all.put(api::object::parse(R"({"metadata":{"name":"r","uid":"u","creationTimestamp":"1970-01-01T00:01:00Z"}})"));
  const auto plan_at = [&](int minute) {
    return plan_pod_request_cleanup(all, {"", "r"}, api::time_point(std::chrono::minutes(minute)));
  };
  EXPECT_TRUE(plan_at(15).idle());
  EXPECT_TRUE(plan_at(15).requeue_after == std::chrono::minutes(1));
  EXPECT_EQ(plan_at(16).batches.at(0).at(0).uid, "u");
}

} // namespace
} // namespace troupe::policies::controllers
