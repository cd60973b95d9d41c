#include "policies/volumes/interface/job_journal.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(job_journal_test, keeps_its_format) {
  const std::string encoded = R"({"directories":["d"],"freezers":["f"],"preHookContainer":"c",)"
                              R"("hooks":[{"label":"l","container":"c","command":["sync"],"timeoutMs":30}]})";
  EXPECT_EQ(job_journal::decode(encoded).value().encode(), encoded);
  EXPECT_FALSE(job_journal::decode(encoded.substr(0, 20)));
}

} // namespace
} // namespace troupe::policies::cluster
