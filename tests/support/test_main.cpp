// The start of a program that has the tests of many folders. With --folder=tests/actors/dns it runs those of one.
#include "policies/framework/invariant.hpp"
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <gmock/gmock.h>
#include <iostream>
#include <string>
#include <string_view>

namespace {

/// The names of the folder's tests as a filter; empty if it has none.
std::string tests_in(std::string_view folder) {
  std::string names;
  const auto& all = *testing::UnitTest::GetInstance();
  for (int s = 0; s < all.total_test_suite_count(); ++s) {
    const auto& suite = *all.GetTestSuite(s);
    for (int t = 0; t < suite.total_test_count(); ++t) {
      const auto& test = *suite.GetTestInfo(t);
      if (!std::filesystem::path(test.file()).parent_path().native().ends_with(folder)) continue;
      names.append(names.empty() ? "" : ":").append(suite.name()).append(".").append(test.name());
    }
  }
  return names;
}

/// Fails a test in which an invariant was violated, even if a supervisor has restarted the actor.
class invariant_listener : public testing::EmptyTestEventListener {
  void OnTestEnd(const testing::TestInfo&) override {
    if (const auto violation = troupe::violation_record::take()) ADD_FAILURE() << *violation;
  }
};

/// Sends SIGXCPU, which ctest names in its report, when this thread reaches the limit. With RLIMIT_CPU, the process's
/// CPU clock would advance only at each tick, which is too coarse for the tests that read it.
bool limit_cpu_time(const char* seconds) {
  sigevent expiry{};
  expiry.sigev_notify = SIGEV_SIGNAL;
  expiry.sigev_signo = SIGXCPU;
  itimerspec limit{};
  limit.it_value.tv_sec = std::strtol(seconds, nullptr, 10);
  timer_t timer{};
  return limit.it_value.tv_sec > 0 && ::timer_create(CLOCK_THREAD_CPUTIME_ID, &expiry, &timer) == 0 &&
         ::timer_settime(timer, 0, &limit, nullptr) == 0;
}

} // namespace

int main(int argc, char** argv) {
  if (const char* seconds = std::getenv("TROUPE_CPU_SECONDS"); seconds && !limit_cpu_time(seconds)) {
    std::cerr << "cannot limit the CPU time to TROUPE_CPU_SECONDS=" << seconds << "; set it to a positive number\n";
    return 2;
  }
  testing::InitGoogleMock(&argc, argv);
  constexpr std::string_view flag = "--folder=";
  if (argc > 1) {
    const std::string_view given = argv[1];
    const auto names = argc == 2 && given.starts_with(flag) ? tests_in(given.substr(flag.size())) : std::string();
    if (names.empty()) {
      std::cerr << "no tests for " << given << "; name one folder, as in --folder=tests/actors/dns\n";
      return 2;
    }
    // A filter that the user gave is more exact.
    if (GTEST_FLAG_GET(filter) == "*") GTEST_FLAG_SET(filter, names);
  }
  testing::UnitTest::GetInstance()->listeners().Append(new invariant_listener);
  return RUN_ALL_TESTS();
}
