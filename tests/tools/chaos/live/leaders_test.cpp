#include "tools/chaos/live/live_run.hpp"
#include <gtest/gtest.h>

namespace troupe::tools::chaos::live {
namespace {

TEST(live_leaders, are_those_who_say_so_of_the_first_shard) {
  auto status = api::json::parse(R"({"nodes":[
    {"node":1,"name":"a","shards":[{"shard":0,"self":1,"leading":false,"term":7}]},
    {"node":2,"name":"b","shards":[{"shard":1,"self":2,"leading":true,"term":9},
                                   {"shard":0,"self":2,"leading":true,"term":7}]},
    {"node":3,"name":"c","error":"it does not answer"}]})");
  auto found = leaders_in(status.as_object());
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].name, "b");
  EXPECT_EQ(found[0].node, 2u);
  EXPECT_EQ(found[0].term, 7u);
  EXPECT_TRUE(leaders_in({}).empty()) << "no answer";
}

} // namespace
} // namespace troupe::tools::chaos::live
