#include "documents.hpp"
#include "policies/apiserver/managed_fields/configuration.hpp"
#include "policies/apiserver/managed_fields/entries.hpp"

namespace troupe::policies::managed_fields {
namespace {

TEST(conflict, has_a_cause_for_each_field) {
  auto found = conflict_status(
      {{identifier("kubelet", false, "v1", "status"),
        set_of(R"({"f:status":{"f:conditions":{"k:{\"type\":\"Ready\"}":{"f:status":{}}},"f:phase":{}}})")}});
  EXPECT_EQ(found.code, 409);
  EXPECT_EQ(found.reason, "Conflict");
  ASSERT_EQ(found.details.causes.size(), 2u);
  EXPECT_EQ(found.details.causes[0].reason, "FieldManagerConflict");
  EXPECT_EQ(found.details.causes[0].message, R"(conflict with "kubelet" with subresource "status" using v1)");
  EXPECT_EQ(found.details.causes[1].field, R"(.status.conditions[type="Ready"].status)");
}

} // namespace
} // namespace troupe::policies::managed_fields
