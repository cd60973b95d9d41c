#include "tests/policies/apiserver/warnings/said.hpp"

namespace troupe::policies::warnings {
namespace {

TEST(owner_warnings, an_owner_that_is_there_twice_is_taken_out) {
  auto body = parsed(R"({"metadata": {"ownerReferences": [{"uid": "1", "name": "a"}, {"name": "a", "uid": "1"},
                         {"uid": "1", "name": "b"}]}})");
  EXPECT_EQ(
      drop_double_owners(body),
      ".metadata.ownerReferences contains duplicate entries; API server dedups owner references in 1.20+, and may "
      "reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: 1");
  EXPECT_EQ(body,
            parsed(R"({"metadata": {"ownerReferences": [{"uid": "1", "name": "a"}, {"uid": "1", "name": "b"}]}})"));
  EXPECT_EQ(drop_double_owners(body), "");
}

} // namespace
} // namespace troupe::policies::warnings
