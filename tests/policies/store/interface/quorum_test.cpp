#include "policies/store/interface/quorum.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(quorum, says_what_is_missing_and_what_to_do) {
  struct {
    std::vector<seen_voter> voters;
    std::size_t needed, present;
    bool lost;
    std::string advice;
  } cases[] = {
      {{{"a"}}, 1, 1, false, ""},
      {{{"a"}, {"b"}, {"c"}}, 2, 3, false, ""},
      {{{"a"}, {"b", 7}, {"c"}},
       2,
       2,
       false,
       "2 of 3 voters are reachable, and quorum requires 2, so the store stops when one more is lost. Start troupe on "
       "b again, or "
       "remove it with 'troupe node remove b'"},
      {{{"a"}, {"b", 7}, {"c", 9}},
       2,
       1,
       true,
       "1 of 3 voters are reachable, and quorum requires 2: nothing can be written until b or c is back. Start troupe "
       "there. Only "
       "if they are permanently lost: run 'troupe down' on a and then 'troupe store recover', which makes it the only "
       "voter"},
      {{{"a"}, {"b", 7}},
       2,
       1,
       true,
       "1 of 2 voters are reachable, and quorum requires 2: nothing can be written until b is back. Start troupe "
       "there. Only if "
       "it is permanently lost: run 'troupe down' on a and then 'troupe store recover', which makes it the only voter"},
      {{{"a"}, {"b"}, {"c", 1}, {"d"}, {"e"}},
       3,
       4,
       false,
       "4 of 5 voters are reachable, and quorum requires 3. Start troupe on c again, or remove it with 'troupe node "
       "remove c'"},
  };
  for (auto& c : cases) {
    auto q = count_quorum(c.voters, "a");
    EXPECT_EQ(q.needed, c.needed);
    EXPECT_EQ(q.present, c.present);
    EXPECT_EQ(q.lost(), c.lost);
    EXPECT_EQ(q.advice, c.advice);
  }
}

} // namespace
} // namespace troupe::policies::cluster
