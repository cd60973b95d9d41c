#include "policies/framework/load/api_clients.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::inspection {
namespace {

using namespace std::chrono_literals;
const api_client_counter::instant counter_start{1h};

TEST(api_clients, finds_a_heavy_client_among_many_users_in_bounded_space) {
  api_client_counter counter;
  const std::string padding(1000, 'x');
  for (int i = 0; i < 20'000; ++i) {
    const auto name = std::to_string(i) + padding;
    counter.add({.user = name, .verb = "get", .resource = name}, counter_start);
    if (i % 10 == 0) counter.add({"greedy", "get", "deployments", "apps", "scale", 403}, counter_start);
    if (i % 50 == 0) counter.add({.user = "greedy", .verb = "get", .resource = name}, counter_start);
  }
  const auto found = counter.report(counter_start + 10s);
  EXPECT_EQ(found.total.requests, 22'400U);
  EXPECT_EQ(found.window_ns, 10'000'000'000U);
  ASSERT_EQ(found.clients.size(), api_client_counter::clients_max);
  EXPECT_EQ(found.clients[0].user, "greedy");
  EXPECT_EQ(found.clients[0].load.requests, 2'400U);
  EXPECT_EQ(found.clients[0].failed, 2'000U);
  EXPECT_EQ(found.clients[0].operations.size(), api_client_counter::operations_max);
  EXPECT_EQ(found.clients[0].operations[0].resource, "deployments.apps/scale");
  EXPECT_EQ(found.clients[1].user.size(), api_client_counter::text_bytes_max);
}

TEST(api_clients, a_few_expensive_requests_outweigh_many_cheap_ones) {
  api_client_counter counter;
  for (int i = 0; i < 100; ++i)
    counter.add({.user = "cheap", .verb = "get", .resource = "pods", .duration = 100us}, counter_start);
  counter.add({.user = "expensive", .verb = "list", .resource = "pods", .duration = 2s}, counter_start);
  EXPECT_EQ(counter.report(counter_start).clients.at(0).user, "expensive");
}

TEST(api_clients, requests_leave_the_window_after_two_periods) {
  api_client_counter counter;
  EXPECT_EQ(counter.report(counter_start).window_ns, 0U);
  counter.add({.user = "a"}, counter_start);
  counter.add({.user = "a"}, counter_start + 20s);
  EXPECT_EQ(counter.report(counter_start + 29s).clients.at(0).load.requests, 2U);
  const auto later = counter.report(counter_start + 35s);
  EXPECT_EQ(later.total.requests, 1U);
  EXPECT_EQ(later.window_ns, 20'000'000'000U);
  EXPECT_TRUE(counter.report(counter_start + 1h).clients.empty());
}

} // namespace
} // namespace troupe::policies::inspection
