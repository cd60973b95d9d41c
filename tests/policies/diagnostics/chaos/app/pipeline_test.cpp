#include "policies/diagnostics/chaos/app/scenario.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos::app {

TEST(pipeline_doubt, finds_a_last_stage_that_cannot_fail) {
  for (const auto* command : {"curl -f web | tee \"$LOG\"", "./check|tail -1\n", "a | grep b | cat"})
    EXPECT_NE(pipeline_doubt(command), "") << command;
  for (const auto* command : {"a | tee log | grep -q ok", "test \"$(a | wc -l)\" = 3", "a | tee log\ngrep ok log",
                              "set -o pipefail; a | tee log", "a | troupe kubectl diff -f -", "a || cat file"})
    EXPECT_EQ(pipeline_doubt(command), "") << command;
}

} // namespace troupe::policies::chaos::app
