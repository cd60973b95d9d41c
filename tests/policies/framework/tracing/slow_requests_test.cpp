#include "policies/framework/tracing/slow_requests.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

TEST(slow_requests, concurrent_webhooks_share_their_time) {
  using testing::Pair;
  const auto at = [](int ns) { return request_timing::instant(std::chrono::nanoseconds(ns)); };
  request_timing timing(at(0));
  timing.set_webhook("fast", true, at(3));
  timing.set_webhook("slow", true, at(3));
  timing.set_webhook("fast", false, at(13));
  timing.set_webhook("slow", false, at(103));
  timing.enter(request_phase::store, at(103));
  timing.enter(request_phase::processing, at(110));
  EXPECT_THAT(timing.shares(), testing::ElementsAre(Pair("webhook slow", 95), Pair("store", 7), Pair("webhook fast", 5),
                                                    Pair("queue", 3)));
}

TEST(slow_requests, one_user_cannot_flush_the_log_or_inject_control_characters) {
  slow_request_log log;
  log.add({.user = "jane"});
  for (int i = 0; i < 200; ++i)
    log.add({.path = "\x1b" + std::string(5'000, 'x'), .user = "noisy"});
  const auto all = log.to_json({});
  ASSERT_EQ(all.size(), slow_request_log::entries_max);
  EXPECT_EQ(api::string_at(all.back(), {"user"}), "jane");
  const auto path = api::string_at(all.front(), {"path"});
  EXPECT_LT(path.size(), 300U);
  EXPECT_FALSE(path.starts_with('\x1b'));
}

} // namespace
} // namespace troupe::policies::inspection
