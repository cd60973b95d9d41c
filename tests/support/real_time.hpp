#pragma once
#include <chrono>
#include <future>
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>
#include <iostream>

namespace troupe::test_support {

/// Runs `body` and collects its results. Returns whether the process was kept from running meanwhile.
inline bool stalls_during(void (*body)(), ::testing::TestPartResultArray& results) {
  using clock = std::chrono::steady_clock;
  using reporter = ::testing::ScopedFakeTestPartResultReporter;
  std::promise<void> finished;
  auto stalled = std::async(std::launch::async, [end = finished.get_future(), last = clock::now()]() mutable {
    for (bool running = true; running;) {
      running = end.wait_for(std::chrono::milliseconds(5)) == std::future_status::timeout;
      const auto now = clock::now();
      if (now - last > std::chrono::milliseconds(50)) return true;
      last = now;
    }
    return false;
  });
  const reporter intercepted(reporter::INTERCEPT_ALL_THREADS, &results);
  EXPECT_NO_THROW(body());
  finished.set_value();
  return stalled.get();
}

inline void repeat_after_stalls(void (*body)()) {
  for (int repeats_left = 3;; --repeats_left) {
    ::testing::TestPartResultArray results;
    if (stalls_during(body, results) && results.size() > 0 && repeats_left > 0) {
      std::cerr << "Repeating the test, because the machine stalled: " << results.GetTestPartResult(0);
      continue;
    }
    for (int i = 0; i < results.size(); ++i)
      ADD_FAILURE() << results.GetTestPartResult(i);
    return;
  }
}

} // namespace troupe::test_support

/// Like TEST, for a test that has to act within a short timeout of the code under test. It is repeated only if it
/// fails during a measured stall of the machine. Prefer virtual time.
#define REAL_TIME_TEST(suite, name)                                                                                    \
  void suite##_##name();                                                                                               \
  TEST(suite, name) { ::troupe::test_support::repeat_after_stalls(suite##_##name); }                                   \
  void suite##_##name()
