#include "policies/kubelet/volumes/volume.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {
using namespace std::chrono_literals;

TEST(atomic_layout, a_first_write_gets_a_directory_named_by_its_time) {
  auto p = plan_atomic_write({}, {{"a", {"1"}}, {"d/x", {"2"}}, {"d/y", {"3"}}}, true, noon + 123456us);
  ASSERT_TRUE(p);
  EXPECT_EQ(p->directory, "..2026_11_22_12_00_00.123456000");
}

TEST(atomic_layout, equal_files_are_not_written) {
  EXPECT_FALSE(plan_atomic_write({{"a", {"1", 0644}}}, {{"a", {"1", 0644}}}, false, noon));
  EXPECT_TRUE(plan_atomic_write({{"a", {"1", 0644}}}, {{"a", {"1", 0600}}}, false, noon)) << "another mode";
  EXPECT_TRUE(plan_atomic_write({}, {}, true, noon)) << "an empty volume gets its directory too";
}

} // namespace
} // namespace troupe::policies::node
