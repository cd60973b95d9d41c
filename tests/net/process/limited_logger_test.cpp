#include "net/process/limited_logger.hpp"
#include <condition_variable>
#include <gtest/gtest.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>

namespace troupe::net::process {
namespace {

struct collecting_sink final : spdlog::sinks::base_sink<std::mutex> {
  void sink_it_(const spdlog::details::log_msg& message) override {
    lines.emplace_back(message.payload.data(), message.payload.size());
    grew.notify_all();
  }
  void flush_() override {}
  /// Waits until `total` lines of the flood are written or reported.
  bool accounts_for(std::size_t total) {
    std::unique_lock lock(mutex_);
    return grew.wait_for(lock, std::chrono::seconds(30), [&] {
      const std::string notice = "log: lines_suppressed kind=\"test: flood\" count=";
      std::size_t sum = 0;
      for (const auto& line : lines)
        sum += line.starts_with(notice) ? std::stoul(line.substr(notice.size())) : 1;
      return sum == total;
    });
  }
  std::vector<std::string> lines;
  std::condition_variable grew;
};

TEST(limited_logger, suppressed_lines_are_reported_although_nothing_else_is_logged) {
  const auto sink = std::make_shared<collecting_sink>();
  auto logger = limited_logger(sink, std::chrono::milliseconds(20));
  for (int i = 0; i < 1'000; ++i)
    logger->info("test: flood number={:<10000}", i);
  EXPECT_TRUE(sink->accounts_for(1'000));
  logger.reset();
  std::size_t bytes = 0;
  for (const auto& line : sink->lines)
    bytes += line.size();
  EXPECT_LT(bytes, 100'000U);
}

TEST(limited_logger, a_flush_reports_at_once_and_debug_lines_are_only_truncated) {
  const auto sink = std::make_shared<collecting_sink>();
  const auto logger = limited_logger(sink, std::chrono::hours(1));
  logger->set_level(spdlog::level::debug);
  for (int i = 0; i < 100; ++i)
    logger->debug("test: flood number={:<10000}", i);
  ASSERT_EQ(sink->lines.size(), 100U);
  EXPECT_LE(sink->lines.back().size(), 4096U);
  for (int i = 0; i < 100; ++i)
    logger->warn("test: flood number={:<10000}", i);
  logger->flush();
  EXPECT_TRUE(sink->accounts_for(200));
}

} // namespace
} // namespace troupe::net::process
