#include "policies/cluster/join/placement_invariants.hpp"
#include "tests/support/violations.hpp"

namespace troupe::policies::joining {
namespace {

TEST(placement_invariants, detect_each_unsafe_change) {
  using cluster::component;
  std::vector<cluster::node_record> before{{.id = 1, .name = "a"}, {.id = 2, .name = "b"}};
  before[0].place({component::store, component::apiserver});
  before[1].place({component::kubelet});
  const auto violation_after = [&before](const auto& change) {
    auto after = before;
    change(after);
    return tests::violation_of([&] { check_cluster_change(before, after); });
  };
  using testing::HasSubstr;
  EXPECT_EQ(violation_after([](auto& nodes) { nodes[1].place({component::store}); }), "");
  EXPECT_EQ(violation_after([](auto& nodes) { nodes[1].removed = true; }), "");
  EXPECT_THAT(violation_after([](auto& nodes) { nodes[0].place({component::store}); }), HasSubstr("a member has"));
  EXPECT_THAT(violation_after([](auto& nodes) { nodes[0].removed = true; }), HasSubstr("a member has"));
  EXPECT_THAT(violation_after([](auto& nodes) { nodes.pop_back(); }), HasSubstr("never reused"));
  EXPECT_THAT(violation_after([](auto& nodes) { nodes[1].control_plane = true; }), HasSubstr("trusted"));
  EXPECT_THAT(violation_after([](auto& nodes) { nodes[1].placed->components = {}; }), HasSubstr("generation"));
}

} // namespace
} // namespace troupe::policies::joining
