#include "policies/apiserver/flow_control/dispatcher.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::flow_control {

struct flow_dispatcher : testing::Test {
  void arrive(const level& in, std::uint64_t hash, const std::string& name, int width = 1) {
    const flow of{std::make_shared<const schema_rule>(schema_rule{nullptr, in}), hash};
    seats.arrive(
        of, width, {}, [=, this](std::string_view refusal) { told += name + std::string(refusal) + " "; }, due);
  }
  /// Who was told what since the last call.
  std::string turns() {
    for (auto& [then, refusal] : std::exchange(due, {}))
      then(refusal);
    return std::exchange(told, {});
  }

  const level low{.name = "low", .seats = 2, .borrowing_max = 2, .queues = 64, .hand = 2, .queue_length_max = 50};
  dispatcher seats;
  dispatcher::turns due;
  std::string told;
};

TEST_F(flow_dispatcher, a_quiet_flow_does_not_wait_behind_a_noisy_one) {
  for (int i = 0; i < 102; ++i)
    arrive(low, 1, "noisy");
  EXPECT_EQ(turns(), "noisy noisy ");
  arrive(low, 1, "noisy:");
  EXPECT_EQ(turns(), "noisy:queue-full ");
  arrive(low, 1000, "quiet");
  for (int i = 0; i < 3; ++i)
    seats.leave("low", 1, due);
  EXPECT_NE(turns().find("quiet"), std::string::npos);
}

TEST_F(flow_dispatcher, a_wide_request_is_not_starved_by_narrow_ones) {
  arrive(low, 1, "narrow");
  arrive(low, 1000, "wide", 2);
  std::string all;
  for (int i = 0; i < 10 && all.find("wide") == all.npos; ++i) {
    arrive(low, 1, "narrow");
    seats.leave("low", 1, due);
    all += turns();
  }
  EXPECT_NE(all.find("wide"), all.npos) << all;
}

TEST_F(flow_dispatcher, idle_seats_are_lent_and_their_owner_never_waits_for_them) {
  const level high{.name = "high", .seats = 2, .lendable = 1};
  seats.configure({low, high}, due);
  for (auto* name : {"a", "b", "c", "d"})
    arrive(low, 1, name);
  EXPECT_EQ(turns(), "a b c ");
  for (auto* name : {"x", "y", "z:"})
    arrive(high, 1, name);
  EXPECT_EQ(turns(), "x y z:concurrency-limit ");
  seats.expire(dispatcher::instant() + std::chrono::seconds(1), due);
  EXPECT_EQ(turns(), "dtime-out ");
  EXPECT_EQ(seats.waiting(), 0U);
}

TEST_F(flow_dispatcher, requests_of_a_level_that_is_gone_still_run) {
  for (auto* name : {"a", "b", "c"})
    arrive(low, 1, name);
  seats.configure({}, due);
  seats.leave("low", 1, due);
  EXPECT_EQ(turns(), "a b c ");
}

} // namespace troupe::policies::flow_control
