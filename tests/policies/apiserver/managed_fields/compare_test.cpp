#include "documents.hpp"
#include "policies/apiserver/managed_fields/compare.hpp"

namespace troupe::policies::managed_fields {
namespace {

std::string text_of(const differences& found) { return to_text(found.changed) + " " + to_text(found.removed); }

TEST(compare, finds_changes_at_their_owners_level) {
  auto type = shape_of("", "v1", "services");
  auto before = object(R"({"spec":{"selector":{"a":"1"},"ports":[{"port":80,"protocol":"TCP"}],"type":"ClusterIP"}})");
  auto after = object(
      R"({"spec":{"selector":{"a":"2"},"ports":[{"port":80,"protocol":"TCP","name":"x"},{"port":81}],"clusterIP":"None"}})");
  EXPECT_EQ(
      text_of(compare(before, after, type)),
      R"({"f:spec":{"f:clusterIP":{},"f:ports":{"k:{\"port\":80,\"protocol\":\"TCP\"}":{"f:name":{}},)"
      R"("k:{\"port\":81,\"protocol\":\"TCP\"}":{".":{},"f:port":{}}},"f:selector":{}}} {"f:spec":{"f:type":{}}})");
  EXPECT_TRUE(compare(after, after, type).empty());
}

TEST(compare, takes_repeated_items_as_one_value) {
  auto type = shape_of("apps", "v1", "deployments");
  auto env = [](std::string_view items) {
    return object(R"({"spec":{"template":{"spec":{"containers":[{"name":"c","env":[)" + std::string(items) + "]}]}}}}");
  };
  auto twice = env(R"({"name":"A","value":"1"},{"name":"A","value":"2"})"), once = env(R"({"name":"A","value":"1"})");
  auto inside = [](std::string_view set) {
    return R"({"f:spec":{"f:template":{"f:spec":{"f:containers":{"k:{\"name\":\"c\"}":{"f:env":{"k:{\"name\":\"A\"}":)" +
           std::string(set) + "}}}}}}}";
  };
  EXPECT_EQ(to_text(compare(once, twice, type).changed), inside("{}"));
  EXPECT_EQ(to_text(compare(twice, once, type).removed), inside("{}"));
  EXPECT_EQ(to_text(compare(twice, once, type).changed), inside(R"({".":{},"f:name":{},"f:value":{}})"));
}

TEST(compare, tells_what_a_configuration_names) {
  auto type = shape_of("apps", "v1", "deployments");
  auto config = object(R"({"metadata":{"labels":{"a":"b"},"finalizers":["x/y"]},"spec":{"selector":{"matchLabels":{}},
    "template":{"spec":{"nodeSelector":{"a":"b"},"containers":[{"name":"c","resources":{},"args":["1"]}]}}}})");
  EXPECT_EQ(
      to_text(fields_of(config, type)),
      R"({"f:metadata":{"f:finalizers":{"v:\"x/y\"":{}},"f:labels":{"f:a":{}}},"f:spec":{"f:selector":{},"f:template":)"
      R"({"f:spec":{"f:containers":{"k:{\"name\":\"c\"}":{".":{},"f:args":{},"f:name":{},"f:resources":{}}},"f:nodeSelector":{}}}}})");
  auto named = with_records(set_of(R"({"f:spec":{"f:template":{"f:metadata":{"f:labels":{"f:a":{}}}}}})"), type);
  EXPECT_EQ(to_text(named),
            R"({"f:spec":{".":{},"f:template":{".":{},"f:metadata":{".":{},"f:labels":{".":{},"f:a":{}}}}}})");
}

} // namespace
} // namespace troupe::policies::managed_fields
