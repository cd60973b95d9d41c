#include "policies/diagnostics/chaos/objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

TEST(identity_record, a_name_runs_once_at_a_time) {
  identity_record r;
  EXPECT_EQ(r.started(4, "default/db-0", "a"), "");
  EXPECT_EQ(r.started(4, "default/db-0", "a"), "") << "its second container";
  EXPECT_EQ(r.started(5, "default/db-1", "b"), "");
  r.ended(4, "default/db-0", "a");
  EXPECT_EQ(r.started(5, "default/db-0", "c"),
            "pod default/db-0 was started on node 5 while another pod with that name was running on node 4");
  r.ended(5, "default/db-0", "c");
  r.ended(4, "default/db-0", "a");
  EXPECT_EQ(r.started(5, "default/db-0", "d"), "");
  r.lost(5);
  EXPECT_EQ(r.started(4, "default/db-0", "e"), "") << "where the power is gone nothing runs";
  r.ended(4, "default/nobody", "x");
}

} // namespace
} // namespace troupe::policies::chaos
