#include "actors/apiserver/cache_client.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::apiserver {
namespace {

struct cache_follower_test : testing::Test {
  std::vector<std::string> asked;
  std::function<void()> time_is_up;
  cache_follower f{[this](const std::string& type) { asked.push_back(type); },
                   [this](std::function<void()> then) { time_is_up = std::move(then); }};
  int done = 0;
  void request(const char* type) {
    f.when_there({"", type}, [this] { ++done; });
  }
};

TEST_F(cache_follower_test, the_first_requests_for_a_type_wait_for_its_cache) {
  request("jobs");
  request("jobs");
  EXPECT_EQ(asked, std::vector<std::string>{"jobs"});
  EXPECT_EQ(done, 0);
  f.came("jobs");
  EXPECT_EQ(done, 2);
  request("jobs");
  EXPECT_EQ(done, 3);
}

TEST_F(cache_follower_test, nobody_waits_for_ever_nor_for_what_is_always_followed) {
  f.follow("pods");
  request("pods");
  EXPECT_EQ(done, 1);
  request("jobs");
  time_is_up();
  EXPECT_EQ(done, 2);
}

} // namespace
} // namespace troupe::actors::apiserver
