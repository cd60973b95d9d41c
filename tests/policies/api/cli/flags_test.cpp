#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/flags.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

arguments flags_of(std::string_view line) {
  static constexpr flag in{"stdin", 'i', flag_kind::truth, ""}, name{"name#other", 'n', flag_kind::text, ""},
      files{"file", 'f', flag_kind::list, ""}, dry{"dry", 0, flag_kind::text, "", "client"},
      wait{"wait", 0, flag_kind::duration, ""};
  const flag* known[] = {&in, &name, &files, &dry, &wait};
  return {split(line, ' '), known};
}

TEST(KubectlFlags, StandAnywhereBeforeTheDashes) {
  const auto read = flags_of("a -inx --dry b -f=1,2 --file 3 - -- -i c");
  EXPECT_EQ(join(read.operands, " "), "a b -");
  EXPECT_EQ(join(read.after_dash, " "), "-i c");
  EXPECT_TRUE(read.on("stdin"));
  EXPECT_EQ(read.text("name"), "x");
  EXPECT_EQ(read.text("dry"), "client");
  EXPECT_EQ(join(read.all("file"), " "), "1 2 3");
  EXPECT_FALSE(flags_of("-i --stdin=0").on("stdin", true));
}

TEST(KubectlFlags, NoneIsPassedOver) {
  for (const auto* wrong : {"--none", "-ix", "-n", "--name", "--stdin=maybe", "--wait=5", "--nam=x"})
    EXPECT_THROW(flags_of(wrong), failure) << wrong;
}

TEST(KubectlFlags, SimilarWords) {
  EXPECT_TRUE(is_similar("gte", "get"));
  EXPECT_TRUE(is_similar("Desc", "describe"));
  EXPECT_FALSE(is_similar("list", "wait"));
}

} // namespace
} // namespace troupe::policies::kubectl
