#include "net/nftables/filter.hpp"
#include <gtest/gtest.h>

namespace troupe::net::nftables {
namespace {

using words = std::vector<std::string>;

TEST(filter_words, what_is_quoted_is_one_word) {
  EXPECT_EQ(words_of("  log prefix \"[UFW BLOCK] \"\tdrop"), (words{"log", "prefix", "[UFW BLOCK] ", "drop"}));
  EXPECT_EQ(words_of("comment \"\""), (words{"comment", ""}));
  EXPECT_EQ(words_of(" "), words{});
}

TEST(filter_words, patterns_are_removed_wherever_they_are) {
  auto w = words_of("counter packets 3 bytes 9 a counter b limit rate 5/second");
  remove_patterns(w, {{"counter"}, {"counter", "packets", "*", "bytes", "*"}, {"limit", "rate", "*"}});
  EXPECT_EQ(w, (words{"a", "b"})) << "the longest one counts";
}

TEST(filter_words, a_set_counts_by_its_members) {
  for (auto* text : {"ct state new", "ct state new,invalid", "ct state { invalid, new }"}) {
    auto w = words_of(text);
    remove_patterns(w, {{"ct", "state", "{}"}}, {"new"});
    EXPECT_TRUE(w.empty()) << text;
  }
  for (auto* text : {"ct state invalid", "ct state { invalid, related }", "ct state { new"}) {
    auto w = words_of(text);
    remove_patterns(w, {{"ct", "state", "{}"}}, {"new"});
    EXPECT_EQ(w, words_of(text));
  }
}

} // namespace
} // namespace troupe::net::nftables
