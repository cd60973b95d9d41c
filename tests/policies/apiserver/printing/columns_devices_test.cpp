#include "row_of.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::printing {

TEST(columns_devices, claims_and_slices) {
  constexpr std::string_view group = "resource.k8s.io";
  EXPECT_EQ(row_of(group, "ResourceClaim", made(R"("spec":{})")), R"(["x","pending","60m"])");
  EXPECT_EQ(row_of(group, "ResourceClaim", made(R"("status":{"allocation":{},"reservedFor":[{}]})")),
            R"(["x","allocated,reserved","60m"])");
  EXPECT_EQ(row_of(group, "ResourceClaim", R"({"metadata":{"name":"x","deletionTimestamp":"2026-11-22T11:00:00Z"}})"),
            R"(["x","deleted","<unknown>"])");
  EXPECT_EQ(row_of(group, "ResourceSlice", made(R"("spec":{"driver":"d","pool":{"name":"p"}})")),
            R"(["x","","d","p","60m"])");
  EXPECT_EQ(row_of(group, "DeviceClass", made(R"("spec":{})")), R"(["x","60m"])");
}

} // namespace troupe::policies::printing
