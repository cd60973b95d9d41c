#include "net/process/fd.hpp"
#include "net/process/queued_log.hpp"
#include <algorithm>
#include <array>
#include <fcntl.h>
#include <future>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

namespace troupe::net::process {
namespace {

/// Logs to a pipe that is read only afterwards, and returns the output.
std::string log_to_stalled_pipe(int lines) {
  std::array<int, 2> ends{};
  EXPECT_EQ(::pipe2(ends.data(), O_CLOEXEC), 0);
  fd reading(ends[0]), writing(ends[1]);
  auto logger = std::make_unique<spdlog::logger>("test", queued_log_sink(writing.number(), 16 << 10));
  for (int i = 0; i < lines; ++i)
    logger->warn("#{:<1000}", i);
  auto output = std::async(std::launch::async, [&reading] {
    std::string all;
    std::array<char, 4096> block{};
    for (ssize_t count = 0; (count = ::read(reading.number(), block.data(), block.size())) > 0;)
      all.append(block.data(), static_cast<std::size_t>(count));
    return all;
  });
  logger.reset();
  writing.reset();
  return output.get();
}

TEST(queued_log, all_lines_are_written_before_the_sink_is_destroyed) {
  EXPECT_EQ(std::ranges::count(log_to_stalled_pipe(10), '#'), 10);
}

TEST(queued_log, a_stalled_reader_blocks_no_caller_and_every_dropped_line_is_counted) {
  const auto output = log_to_stalled_pipe(2'000);
  const std::string notice = "lines_dropped count=";
  int dropped = 0;
  for (auto at = output.find(notice); at != std::string::npos; at = output.find(notice, at + 1))
    dropped += std::stoi(output.substr(at + notice.size(), 10));
  EXPECT_GT(dropped, 0);
  EXPECT_EQ(std::ranges::count(output, '#') + dropped, 2'000);
}

} // namespace
} // namespace troupe::net::process
