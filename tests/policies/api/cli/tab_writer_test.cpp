#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/table_output.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlTabWriter, ALineWithoutTabsEndsAColumn) {
  EXPECT_EQ(aligned_description("a:\t1\nlong:\t2\nhead\nü:\t3\n"), "a:     1\nlong:  2\nhead\nü:  3\n");
}

TEST(KubectlTabWriter, ColumnsOfAWatchNeverShrink) {
  tab_writer writer;
  EXPECT_EQ(writer.aligned("a-long-name\t1\n"), "a-long-name   1\n");
  EXPECT_EQ(writer.aligned("b\t2\n"), "b             2\n");
}

TEST(KubectlTabWriter, ColoursHeadAndStates) {
  EXPECT_EQ(coloured_table("NAME  STATUS  AGE\nx     Error   1s\n"),
            "\x1b[1mNAME  STATUS  AGE\x1b[0m\nx     \x1b[31mError\x1b[0m   1s\n");
}

} // namespace
} // namespace troupe::policies::kubectl
