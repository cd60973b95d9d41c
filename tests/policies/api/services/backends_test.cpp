#include "tests/policies/proxy/services/objects.hpp"

namespace troupe::policies::services {
namespace {

struct row {
  const char* name;
  std::string endpoints;
  std::string cluster, local;
};

TEST(backends_test, prefers_endpoints_with_hints_for_the_node_and_then_for_its_zone) {
  const auto hinted = slice_of(R"([
    {"addresses":["10.1.0.1"],"hints":{"forZones":[{"name":"a"}],"forNodes":[{"name":"n1"}]}},
    {"addresses":["10.1.0.2"],"hints":{"forZones":[{"name":"a"}],"forNodes":[{"name":"n2"}]}},
    {"addresses":["10.1.0.3"],"hints":{"forZones":[{"name":"b"}],"forNodes":[{"name":"n3"}]}},
    {"addresses":["10.1.0.4"],"conditions":{"ready":false,"terminating":true}}])");
  const auto chosen = [](const backend_index& index) {
    std::string hosts;
    for (const auto& each : index.of("", "TCP").cluster)
      hosts += to_text(each.address).back();
    return hosts;
  };
  EXPECT_EQ(chosen({{hinted}, "n1", "a"}), "1");
  EXPECT_EQ(chosen({{hinted}, "n9", "a"}), "12");
  EXPECT_EQ(chosen({{hinted}, "n9", "c"}), "123");
  EXPECT_EQ(chosen({{hinted}, "n9", ""}), "123");
  EXPECT_EQ(chosen({{hinted}, "n1"}), "123") << "the caller does not follow hints";
  const auto zone_only = slice_of(R"([{"addresses":["10.1.0.5"],"hints":{"forZones":[{"name":"b"}]}}])");
  EXPECT_EQ(chosen({{hinted, zone_only}, "n1", "a"}), "12");
  EXPECT_EQ(chosen({{hinted, slice_of(R"([{"addresses":["10.1.0.5"]}])")}, "n1", "a"}), "1235");
}

TEST(backends_test, chooses_endpoints_by_their_conditions) {
  const row rows[] = {
      {"conditions that are missing mean ready", R"([{"addresses":["10.1.0.1"]}])", "10.1.0.1:8080", ""},
      {"an endpoint that is not ready gets nothing", R"([{"addresses":["10.1.0.1"],"conditions":{"ready":false}}])", "",
       ""},
      {"an ending endpoint is not used while another is ready",
       R"([{"addresses":["10.1.0.1"],"conditions":{"ready":false,"serving":true,"terminating":true}},
           {"addresses":["10.1.0.2"]}])",
       "10.1.0.2:8080", ""},
      {"the ending ones that serve are used where none is ready",
       R"([{"addresses":["10.1.0.1"],"conditions":{"ready":false,"serving":true,"terminating":true}},
         {"addresses":["10.1.0.2"],"conditions":{"ready":false,"serving":false,"terminating":true}}])",
       "10.1.0.1:8080", ""},
      {"endpoints of the node are known as local",
       R"([{"addresses":["10.1.0.2"],"nodeName":"n1"},{"addresses":["10.1.0.1"],"nodeName":"n2"}])",
       "10.1.0.1:8080 10.1.0.2:8080", "10.1.0.2:8080"},
      {"local ones fall back to ending ones by themselves",
       R"([{"addresses":["10.1.0.2"],"nodeName":"n1","conditions":{"ready":false,"serving":true,"terminating":true}},
         {"addresses":["10.1.0.1"],"nodeName":"n2"}])",
       "10.1.0.1:8080", "10.1.0.2:8080"},
      {"an address that is none is left out", R"([{"addresses":["x"]},{"addresses":[]},{}])", "", ""},
      {"one address twice is one endpoint", R"([{"addresses":["10.1.0.1"]},{"addresses":["10.1.0.1"]}])",
       "10.1.0.1:8080", ""},
  };
  for (auto& r : rows) {
    auto found = backend_index({slice_of(r.endpoints)}, "n1").of("", "TCP");
    EXPECT_EQ(text_of(found.cluster), r.cluster) << r.name;
    EXPECT_EQ(text_of(found.local), r.local) << r.name;
  }
}

TEST(backends_test, finds_the_port_by_name_and_protocol) {
  auto slice = slice_of(
      R"([{"addresses":["10.1.0.1"]}])",
      R"([{"name":"a","port":1,"protocol":"TCP"},{"name":"a","port":2,"protocol":"UDP"},
          {"name":"b","protocol":"TCP"}])");
  EXPECT_EQ(text_of(backend_index({slice}, "").of("a", "UDP").cluster), "10.1.0.1:2");
  EXPECT_EQ(text_of(backend_index({slice}, "").of("a", "TCP").cluster), "10.1.0.1:1");
  EXPECT_EQ(text_of(backend_index({slice}, "").of("b", "TCP").cluster), "") << "a port without number";
  EXPECT_EQ(text_of(backend_index({slice}, "").of("", "TCP").cluster), "");
}

TEST(backends_test, several_slices_count_as_one_and_other_families_not_at_all) {
  backend_index index({slice_of(R"([{"addresses":["10.1.0.2"]}])"), slice_of(R"([{"addresses":["10.1.0.1"]}])"),
                            slice_of(R"([{"addresses":["fd00::1"]}])", R"([{"name":"","port":8080}])", "web", "IPv6")},
                           "");
  EXPECT_EQ(text_of(index.of("", "TCP").cluster), "10.1.0.1:8080 10.1.0.2:8080");
  EXPECT_EQ(index.of("", "TCP", 1).cluster.size(), 1u);
}

} // namespace
} // namespace troupe::policies::services
