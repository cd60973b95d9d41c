#include "tools/chaos/live/given.hpp"
#include <gmock/gmock.h>

namespace troupe::tools::chaos::live {
namespace {

using policies::chaos::fault_kind;
using ::testing::HasSubstr;

const auto nodes = api::json::parse(R"({"items":[
  {"name":"a","roles":["control-plane","worker"],"address":"10.0.0.1","apiPort":6443},
  {"name":"b","roles":["worker"],"address":"10.0.0.2","apiPort":0},
  {"name":"c","roles":["control-plane"],"address":"10.0.0.3","apiPort":6444},
  {"name":"d","roles":["worker"],"address":"10.0.0.4","apiPort":0}]})").as_object();
const auto faults = api::json::parse(R"({"nodes":[{"name":"a","faults":[]},{"name":"b","faults":[]},
  {"name":"c","faults":[]},{"name":"d","error":"it was started without --allow-chaos"}]})").as_object();

std::string names(const std::vector<place>& all) {
  std::string out;
  for (auto& p : all) out += p.name;
  return out;
}

TEST(live_given, the_first_of_each_role_stand_for_the_scenarios_nodes) {
  auto chosen = choose_nodes(nodes, faults, {.control_plane = 2, .workers = 1});
  ASSERT_TRUE(chosen) << chosen.error();
  EXPECT_EQ(names(*chosen), "acb");
  EXPECT_EQ(chosen->at(1).api_port, 6444);
  EXPECT_EQ(choose_nodes(nodes, faults, {.control_plane = 3, .workers = 1}).error().message(),
            "the scenario has 3 control-plane nodes and 1 workers, but the cluster has 2 and 1");
  EXPECT_EQ(choose_nodes(nodes, faults, {.control_plane = 1, .workers = 2}).error().message(),
            "d: it was started without --allow-chaos");
}

struct order_case {
  policies::chaos::fault f;
  std::vector<std::string> paths;
};

TEST(live_given, nodes_do_to_themselves_what_they_can) {
  const std::vector<place> three{{"a", "", 1}, {"b", "", 1}, {"c", "", 0}};
  const std::string path = "/troupe/v1/chaos/faults?fault=";
  const order_case cases[] = {
    {{.what = fault_kind::pause, .node = 2}, {"pause&node=b&for=0"}},
    {{.what = fault_kind::skew, .node = 1, .amount_ms = -5}, {"skew&node=a&for=0&by=-5"}},
    {{.what = fault_kind::slow_actor, .node = 1, .amount_ms = 5, .actor = "store"},
     {"slowActor&node=a&for=0&by=5&actor=store"}},
    {{.what = fault_kind::cut, .node = 3, .other = 1}, {"cut&node=c&for=0&other=a"}},
    {{.what = fault_kind::loss, .node = 3, .percent = 20}, {"loss&node=c&for=0&by=20"}},
    {{.what = fault_kind::loss, .node = 3, .other = 1, .percent = 20}, {"loss&node=c&for=0&by=20&other=a"}},
    {{.what = fault_kind::isolate, .node = 3, .other = 1}, {"isolate&node=c&for=0"}},
    {{.what = fault_kind::split, .node = 1, .side = {1, 3}}, {"cut&node=a&for=0&other=b", "cut&node=c&for=0&other=b"}},
    {{.what = fault_kind::split, .node = 1, .side = {1, 2, 3}}, {}},
  };
  for (auto& c : cases) {
    SCOPED_TRACE(policies::chaos::text(c.f.what));
    auto orders = orders_of(c.f, three);
    ASSERT_TRUE(orders) << orders.error();
    std::vector<std::string> paths;
    for (auto& o : *orders) paths.push_back(order_path(o).substr(path.size()));
    EXPECT_EQ(paths, c.paths);
  }
  for (auto what : {fault_kind::power, fault_kind::bit_rot, fault_kind::full_disk, fault_kind::slow, fault_kind::reset})
    EXPECT_THAT(orders_of({.what = what, .node = 1}, three).error().message(), HasSubstr("cannot"))
        << policies::chaos::text(what);
}

} // namespace
} // namespace troupe::tools::chaos::live
