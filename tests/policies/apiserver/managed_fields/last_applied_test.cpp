#include "documents.hpp"
#include "policies/apiserver/managed_fields/configuration.hpp"

namespace troupe::policies::managed_fields {
namespace {

constexpr std::string_view annotation = "kubectl.kubernetes.io/last-applied-configuration";

TEST(last_applied, gives_way_only_where_nothing_changed_since) {
  auto type = shape_of("", "v1", "configmaps");
  json::value live(object(R"({"kind":"ConfigMap","apiVersion":"v1","data":{"a":"1","b":"2"}})"));
  const conflicts found{{"x", set_of(R"({"f:data":{"f:a":{},"f:b":{}}})")}};
  EXPECT_EQ(without_last_applied(found, {live, "v1"}, type), found);
  api::set_at(live.get_object(), {"metadata", "annotations", annotation},
              R"({"kind":"ConfigMap","apiVersion":"v1","data":{"a":"1","b":"1"}})");
  auto left = without_last_applied(found, {live, "v1"}, type);
  ASSERT_EQ(left.size(), 1u);
  EXPECT_EQ(to_text(left.at("x")), R"({"f:data":{"f:b":{}}})");
}

TEST(last_applied, is_renewed_while_it_fits) {
  auto body = object(R"({"metadata":{"annotations":{}}})");
  auto config = object(R"({"kind":"ConfigMap","apiVersion":"v1","data":{"b":"1","a":"1"}})");
  renew_last_applied(body, config);
  EXPECT_TRUE(api::string_at(body, {"metadata", "annotations", annotation}).empty());
  api::set_at(body, {"metadata", "annotations", annotation}, "old");
  renew_last_applied(body, config);
  EXPECT_EQ(api::string_at(body, {"metadata", "annotations", annotation}),
            "{\"apiVersion\":\"v1\",\"data\":{\"a\":\"1\",\"b\":\"1\"},\"kind\":\"ConfigMap\"}\n");
  config["data"].get_object()["a"] = std::string(300 << 10, 'x');
  renew_last_applied(body, config);
  EXPECT_TRUE(api::string_at(body, {"metadata", "annotations", annotation}).empty());
}

} // namespace
} // namespace troupe::policies::managed_fields
