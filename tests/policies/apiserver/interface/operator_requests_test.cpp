#include "policies/apiserver/interface/operator_requests.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

TEST(operator_requests, background_writes_and_dry_runs_are_not_reconciliation) {
  EXPECT_TRUE(is_reconciliation_write("configmaps", false));
  EXPECT_FALSE(is_reconciliation_write("configmaps", true));
  for (const auto* resource : {"leases", "events", "tokenreviews", "subjectaccessreviews"})
    EXPECT_FALSE(is_reconciliation_write(resource, false)) << resource;
}

TEST(operator_requests, only_reads_of_leases_are_not_reconciliation) {
  EXPECT_TRUE(is_reconciliation_read("events"));
  EXPECT_FALSE(is_reconciliation_read("leases"));
}

} // namespace
} // namespace troupe::policies::chaos
