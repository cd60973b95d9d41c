#include "tests/fuzz/targets.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::fuzz {
namespace {

// If a parser rejected its seeds, the fuzzer would test little more than its first check.
TEST(fuzz_targets, accept_their_seeds_and_survive_changed_bytes) {
  std::mt19937 random(1);
  for (const auto& [name, target] : targets())
    for (auto input : target.seeds) {
      EXPECT_TRUE(target.parse(input)) << name << ": " << testing::PrintToString(input);
      for (int round = 0; round < 20; ++round) {
        input[random() % input.size()] = static_cast<char>(random());
        EXPECT_NO_THROW(target.parse(input)) << name << ": " << testing::PrintToString(input);
      }
    }
}

} // namespace
} // namespace troupe::fuzz
