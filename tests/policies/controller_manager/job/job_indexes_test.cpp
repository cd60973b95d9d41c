#include "policies/controller_manager/job/job_census.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

TEST(job_indexes, are_read_and_written_as_ranges) {
  struct {
    std::string_view name, text;
    std::int64_t completions;
    std::string_view written;
    std::int64_t size;
  } cases[] = {
      {"none", "", 5, "", 0},
      {"one", "3", 5, "3", 1},
      {"neighbours have a comma", "1,2", 5, "1,2", 2},
      {"three are a range", "1,2,3", 5, "1-3", 3},
      {"several", "0,2-4,7,9-10", 20, "0,2-4,7,9,10", 7},
      {"a job that shrank", "0,2-9,12", 5, "0,2-4", 4},
      {"nonsense is left out", "x,1,4-,3-2,-1,5", 9, "1,5", 2},
  };
  for (auto& c : cases) {
    auto indexes = job_indexes::parse(c.text, c.completions);
    EXPECT_EQ(indexes.text(), c.written) << c.name;
    EXPECT_EQ(indexes.size(), c.size) << c.name;
  }
}

TEST(job_indexes, join_and_are_looked_up) {
  auto a = job_indexes::parse("1-3,7", 20);
  a.add(job_indexes({0, 4, 9}));
  EXPECT_EQ(a.text(), "0-4,7,9");
  for (auto in : {0, 3, 4, 7, 9}) EXPECT_TRUE(a.contains(in)) << in;
  for (auto out : {5, 6, 8, 10}) EXPECT_FALSE(a.contains(out)) << out;
  EXPECT_EQ(a.common_with(job_indexes::parse("3-8,10", 20)), 3);
  EXPECT_EQ(job_indexes::parse("3-8,10", 20).common_with(a), 3);
  EXPECT_EQ(a.common_with({}), 0);
}

TEST(job_indexes, know_what_is_missing) {
  using list = std::vector<std::int64_t>;
  auto a = job_indexes::parse("1-3,7", 20);
  EXPECT_EQ(a.missing(9, 10), (list{0, 4, 5, 6, 8}));
  EXPECT_EQ(a.missing(9, 2), (list{0, 4}));
  EXPECT_EQ(a.missing(6, 10), (list{0, 4, 5}));
  EXPECT_EQ(a.missing(2, 10), (list{0}));
  EXPECT_EQ(job_indexes().missing(2, 10), (list{0, 1}));
  EXPECT_EQ(job_indexes().missing(0, 10), (list{}));
}

} // namespace

} // namespace troupe::policies::controllers
