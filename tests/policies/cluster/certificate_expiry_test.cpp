#include "policies/cluster/certificate_expiry.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {

TEST(certificate_expiry, names_each_certificate_that_expires_within_90_days) {
  using std::chrono::days;
  const api::time_point now(days(100));
  EXPECT_EQ(expiry_problem({{"ca", now + days(91)}}, now).reason, "");
  EXPECT_EQ(expiry_problem({{"admin", now + days(200)}, {"ca", now + days(89)}, {"node", now - days(1)}}, now).message,
            "pki/ca.crt expires at 1970-07-09T00:00:00Z; pki/node.crt expired at 1970-04-10T00:00:00Z");
}

} // namespace troupe::policies::cluster
