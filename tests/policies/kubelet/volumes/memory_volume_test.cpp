#include "policies/kubelet/volumes/memory_volume.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

TEST(memory_volume, has_the_smallest_of_its_own_the_pods_and_the_nodes_limit) {
  constexpr std::int64_t mib = 1 << 20;
  const api::json::object allocatable{{"memory", "1Gi"}};
  const auto limited = make_pod(R"({"containers":[{"name":"a","resources":{"limits":{"memory":"64Mi"}}}]})");
  const auto partly =
      make_pod(R"({"containers":[{"name":"a","resources":{"limits":{"memory":"64Mi"}}},{"name":"b"}]})");
  EXPECT_EQ(memory_volume_size(*limited, 32 * mib, allocatable), 32 * mib);
  EXPECT_EQ(memory_volume_size(*limited, 0, allocatable), 64 * mib);
  EXPECT_EQ(memory_volume_size(*limited, 512 * mib, allocatable), 64 * mib);
  EXPECT_EQ(memory_volume_size(*partly, 0, allocatable), 1024 * mib);
  EXPECT_EQ(memory_volume_size(*partly, 4096 * mib, allocatable), 1024 * mib);
  EXPECT_EQ(memory_volume_size(*partly, 0, {}), 0);
}

} // namespace
} // namespace troupe::policies::node
