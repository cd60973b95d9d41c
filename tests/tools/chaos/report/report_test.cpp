#include "tools/chaos/report/report.hpp"
#include "tools/chaos/report/page.hpp"
#include <gmock/gmock.h>

namespace troupe::tools::chaos {
namespace {

using ::testing::HasSubstr;

TEST(report, does_not_say_that_held_what_a_check_could_not_see) {
  for (bool live : {false, true}) {
    report r;
    r.live = live;
    EXPECT_EQ(verdict_of(r), "passed");
    r.unproven.emplace_back("writes: nobody told");
    EXPECT_EQ(verdict_of(r), "NOT PROVEN");
    EXPECT_THAT(text_of(r, "calm"), HasSubstr("inconclusive: writes: nobody told"));
    EXPECT_FALSE(api::bool_at(document_of(r), {"held"}));
    EXPECT_THAT(page_of({}, {r}), HasSubstr("0 of 1 seeds passed"));
    r.violation = "a write is lost";
    EXPECT_EQ(verdict_of(r), "VIOLATED");
  }
}

} // namespace
} // namespace troupe::tools::chaos
