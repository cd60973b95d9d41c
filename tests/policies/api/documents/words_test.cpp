#include "policies/api/documents/words.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::documents {
namespace {

TEST(words, are_the_same_in_another_case_or_with_dashes) {
  EXPECT_TRUE(same_word("slowDisk", "slow-disk"));
  EXPECT_TRUE(same_word("slowDisk", "SLOW_DISK"));
  EXPECT_FALSE(same_word("slowDisk", "slowDisks"));
}

TEST(words, say_true_or_false) {
  for (auto word : {"true", "True", "TRUE", "yes", "On", "y"})
    EXPECT_EQ(read_truth(word), true) << word;
  for (auto word : {"false", "No", "OFF", "n"})
    EXPECT_EQ(read_truth(word), false) << word;
  for (auto word : {"", "1", "ja", "truee"})
    EXPECT_EQ(read_truth(word), std::nullopt) << word;
}

TEST(words, advice_is_a_near_word_or_a_short_list) {
  EXPECT_EQ(advice_for("log-levle", {"log-level", "data-dir"}), "did you mean log-level?");
  EXPECT_EQ(advice_for("logLevel", {"log-level", "data-dir"}), "did you mean log-level?");
  EXPECT_EQ(advice_for("colour", {"crash", "cut"}), "valid values: crash, cut");
  EXPECT_EQ(advice_for("colour", {"crash"}), "valid value: crash");
  EXPECT_EQ(advice_for("colour", std::vector<std::string>(33, "crash")), "");
  EXPECT_EQ(advice_for(std::string(100'000, 'x'), std::vector<std::string>(33, "crash")), "");
}

} // namespace
} // namespace troupe::policies::documents
