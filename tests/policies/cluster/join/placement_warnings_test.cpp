#include "policies/cluster/join/placement_change.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::joining {
namespace {

using cluster::known_components;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct placement_warnings_test : testing::Test {
  placement_warnings_test() {
    for (const auto* components : {"control-plane,worker", "store,apiserver", "store", "worker"}) {
      const auto id = view.nodes.size() + 1;
      view.nodes.push_back({.id = id, .name = fmt::format("host{}", id), .address = fmt::format("10.0.0.{}", id)});
      view.nodes.back().place(known_components(components));
      view.reports[id] = {};
    }
  }

  [[nodiscard]] std::vector<std::string> warnings(const std::string& node, std::string_view add,
                                                  std::string_view remove) const {
    return placement_warnings({node, known_components(add), known_components(remove)}, describe_placement(view, {}));
  }

  placement_view view;
};

TEST_F(placement_warnings_test, a_kubelet_needs_a_proxy_on_its_machine) {
  EXPECT_THAT(warnings("host4", "", "proxy"), ElementsAre(HasSubstr("add proxy --to host4")));
  EXPECT_THAT(warnings("host3", "kubelet", ""), ElementsAre(HasSubstr("add proxy --to host3")));
  EXPECT_THAT(warnings("host4", "", "worker"), IsEmpty());
  view.nodes[2].address = view.nodes[3].address;
  EXPECT_THAT(warnings("host3", "kubelet", ""), IsEmpty());
}

TEST_F(placement_warnings_test, a_disabled_proxy_has_a_replacement) {
  view.nodes[0].placed = cluster::placement{view.nodes[0].components(), {component::proxy}};
  EXPECT_THAT(warnings("host3", "kubelet", ""), IsEmpty());
}

TEST_F(placement_warnings_test, two_store_hosts_tolerate_no_failure) {
  EXPECT_THAT(warnings("host2", "", "store"), ElementsAre(HasSubstr("one voter")));
  view.nodes[3].place({component::store});
  EXPECT_THAT(warnings("host2", "", "store"), IsEmpty());
}

TEST_F(placement_warnings_test, an_unreachable_host_may_lose_track_of_the_control_plane) {
  view.nodes[1].place({component::apiserver});
  EXPECT_THAT(warnings("host2", "", "apiserver"), IsEmpty());
  view.reports.erase(4);
  EXPECT_THAT(warnings("host2", "", "apiserver"), ElementsAre(HasSubstr("host4")));
  EXPECT_THAT(warnings("host1", "", "apiserver"), IsEmpty());
}

} // namespace
} // namespace troupe::policies::joining
