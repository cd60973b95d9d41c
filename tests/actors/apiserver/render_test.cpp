#include "actors/apiserver/interface/render.hpp"
#include "policies/api/schema/registry.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::apiserver {

TEST(render, encodes_only_the_metadata_as_protobuf) {
  using policies::routing::representation;
  using policies::schema::registry;
  const auto type = registry::hold(registry::shared_builtin(), "", "v1", "configmaps");
  const auto object = api::object::parse(
      R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"settings"},"data":{"key":"payload"}})");
  rendering how;
  how.form = {representation::encoding::protobuf, representation::shape::partial_metadata};
  for (const bool is_list : {false, true}) {
    reply r;
    if (is_list)
      r.items.emplace_back(object);
    else
      r.object = object;
    const auto bytes = *render(r, type.get(), is_list, how, {});
    EXPECT_TRUE(bytes.starts_with("k8s"));
    EXPECT_THAT(bytes, testing::HasSubstr(is_list ? "PartialObjectMetadataList" : "PartialObjectMetadata"));
    EXPECT_THAT(bytes, testing::HasSubstr("settings"));
    EXPECT_THAT(bytes, testing::Not(testing::HasSubstr("payload")));
  }
}

TEST(render, asks_for_a_retry_of_a_429_only_if_the_status_has_a_delay) {
  const auto header = [](int code, int seconds) {
    net::http::headers fields;
    set_retry_after(fields, code, seconds);
    return std::string(fields.find("Retry-After"));
  };
  EXPECT_EQ(header(429, 0), "");
  EXPECT_EQ(header(429, 10), "10");
  EXPECT_EQ(header(503, 0), "1");
}

} // namespace troupe::actors::apiserver
