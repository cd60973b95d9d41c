// The start of a program that has the tests of many folders. With --folder=tests/actors/dns it runs those of one.
#include "policies/framework/invariant.hpp"
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <gmock/gmock.h>
#include <iostream>
#include <string>
#include <string_view>
#include <sys/resource.h>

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

/// The kernel sends SIGXCPU at the limit, which ctest names in its report.
bool limit_cpu_time(const char* seconds) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_CPU, &limit) != 0) return false;
  limit.rlim_cur = std::min<rlim_t>(std::strtoull(seconds, nullptr, 10), limit.rlim_max);
  return limit.rlim_cur > 0 && ::setrlimit(RLIMIT_CPU, &limit) == 0;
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
