#include "policies/text/encoding.hpp"
#include "policies/text/log_limiter.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::text {
namespace {

constexpr log_limiter::time_point log_start{std::chrono::hours(1)};

TEST(log_limiter, a_long_message_keeps_its_start_and_its_end_as_valid_utf8) {
  EXPECT_EQ(truncate_log_message(std::string(log_message_bytes_max, 'a')).size(), log_message_bytes_max);
  for (const std::string padding : {"", "a", "aa"}) {
    auto message = "inspector: audit path=" + padding;
    for (int i = 0; i < 100'000; ++i)
      message += "€";
    const auto cut = truncate_log_message(message + padding + " allowed=false");
    EXPECT_LE(cut.size(), log_message_bytes_max);
    EXPECT_EQ(valid_utf8(cut), cut);
    EXPECT_NE(cut.find(" bytes truncated)"), std::string::npos);
    EXPECT_EQ(log_message_kind(cut), "inspector: audit allowed=false");
  }
}

TEST(log_limiter, the_kind_has_no_text_from_outside) {
  EXPECT_EQ(log_message_kind("oidc: token_refused issuer=a why=b"), "oidc: token_refused");
  EXPECT_EQ(log_message_kind("cluster: secrets_encrypted"), "cluster: secrets_encrypted");
  EXPECT_EQ(log_message_kind("health: raised reason=DiskSlow subject=\"a\""), "health: raised reason=DiskSlow");
  EXPECT_EQ(log_message_kind("runtime: fallback reason=\"free text\""), "runtime: fallback");
  EXPECT_EQ(log_message_kind("inspector: audit path=\"?allowed=true\" allowed=false"),
            "inspector: audit allowed=false");
  EXPECT_EQ(log_message_kind("runtime: open /some/file: not found"), "runtime");
  EXPECT_EQ(log_message_kind("runtime: some text"), "runtime");
  EXPECT_EQ(log_message_kind("no component"), "other");
  EXPECT_EQ(log_message_kind(""), "other");
}

TEST(log_limiter, a_flood_is_counted_and_hides_no_other_kind) {
  log_limiter limiter;
  std::int64_t bytes = 0;
  std::uint64_t rejected = 0;
  auto now = log_start;
  for (int i = 0; i < 100'000; ++i, now += std::chrono::milliseconds(1)) {
    const auto message = fmt::format("inspector: audit path=\"/{}\" allowed=false", i);
    if (limiter.admit(message, now))
      bytes += std::ssize(message);
    else
      ++rejected;
  }
  EXPECT_LE(bytes, log_limiter::burst_bytes + 100 * log_limiter::bytes_per_second);
  EXPECT_TRUE(limiter.admit("inspector: audit path=\"/\" allowed=true", now));
  EXPECT_TRUE(limiter.admit("inspector: restart actor=1", now));
  EXPECT_TRUE(limiter.admit("inspector: audit path=\"/\" allowed=false", now + std::chrono::hours(1)));
  const auto counts = limiter.take_suppressed();
  ASSERT_EQ(counts.size(), 1U);
  EXPECT_EQ(counts[0].kind, "inspector: audit allowed=false");
  EXPECT_EQ(counts[0].lines, rejected);
  EXPECT_TRUE(limiter.take_suppressed().empty());
}

TEST(log_limiter, endless_new_kinds_share_a_bucket) {
  log_limiter limiter;
  const auto flood = [&](fmt::format_string<int&> pattern) {
    std::size_t admitted = 0;
    for (int i = 0; i < 10'000; ++i)
      admitted += limiter.admit(fmt::format(pattern, i), log_start) ? 1U : 0U;
    return admitted;
  };
  EXPECT_LT(flood("runtime: event{}"), 1'500U);
  EXPECT_TRUE(limiter.admit("kubelet: pod_evicted pod=a", log_start));
  EXPECT_LT(flood("component{}: event"), 1'500U);
  EXPECT_EQ(limiter.take_suppressed().size(), 2U);
}

} // namespace
} // namespace troupe::text
