#include "policies/controller_manager/job/job_scale.hpp"
#include "tests/policies/controller_manager/job_builders.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

TEST(job_backoff, doubles_from_ten_seconds_to_ten_minutes) {
  struct {
    int failures;
    api::duration elapsed, left;
  } cases[] = {{0, 0s, 0s},   {1, 0s, 10s},   {1, 4s, 6s},    {1, 10s, 0s},     {1, 1h, 0s},
               {2, 0s, 20s},  {3, 0s, 40s},   {6, 0s, 320s},  {7, 0s, 600s},    {2000000000, 0s, 600s}};
  for (auto& c : cases)
    EXPECT_EQ(job_backoff(c.failures, noon(), noon() + c.elapsed), c.left) << c.failures << " " << c.elapsed.count();
}

TEST(job_backoff, counts_failures_since_the_last_success) {
  job_failures known;
  auto see = [&](std::vector<api::object_ptr> pods) {
    note_failures(known, job_census(make_job("'completions':9"), std::move(pods)));
    return job_backoff(known, noon());
  };
  EXPECT_EQ(see({make_pod("a", "Running")}), 0s);
  EXPECT_EQ(see({make_pod("a", "Failed")}), 10s);
  EXPECT_EQ(see({make_pod("a", "Failed")}), 10s) << "seen before";
  EXPECT_EQ(see({}), 10s) << "it is gone, but it did fail";
  EXPECT_EQ(see({make_pod("b", "Failed", {.seconds = 1})}), 21s) << "from the end of the last one";
  EXPECT_EQ(see({make_pod("c", "Succeeded", {.seconds = 2})}), 0s);
  EXPECT_EQ(see({make_pod("d", "Failed", {.seconds = 2})}), 0s);
  EXPECT_EQ(see({make_pod("e", "Failed", {.seconds = 3})}), 13s);
  EXPECT_EQ(see({make_pod("f", "Running", {.tracked = false, .deleting = true})}), 13s) << "removed as surplus";
  for (int i = 0; i < 20; ++i) see({make_pod("x" + std::to_string(i), "Failed", {.seconds = 4})});
  EXPECT_EQ(known.ends.size(), 7u);
  EXPECT_EQ(job_backoff(known, noon()), 604s);
}

TEST(job_backoff, another_job_of_that_name_starts_anew) {
  job_failures known{"older", noon(), {{"a", noon()}}};
  note_failures(known, job_census(make_job(""), {}));
  EXPECT_EQ(known.job_uid, "job");
  EXPECT_TRUE(known.ends.empty());
}

} // namespace

} // namespace troupe::policies::controllers
