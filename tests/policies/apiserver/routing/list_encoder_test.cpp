#include "policies/api/schema/protobuf.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/routing/list_encoder.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::routing {
namespace {

namespace json = api::json;
using schema::registry;

const json::object metadata{{"resourceVersion", "7"}, {"continue", "token"}};

/// Returns the encoder's output, and the encoding of the same list as one document.
std::pair<std::string, std::string> both_encodings(std::size_t count, representation form) {
  const bool whole = form.what == representation::shape::object;
  const auto type = registry::hold(registry::shared_builtin(), "", "v1", "configmaps");
  list_encoder encoder(*type, form, metadata);
  json::array items;
  std::string encoded;
  std::size_t size = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const json::object named{{"name", std::to_string(i)}}, data{{"key", std::string(i * i, 'x')}};
    const auto item =
        api::object::make({{"kind", "ConfigMap"}, {"apiVersion", "v1"}, {"metadata", named}, {"data", data}});
    items.push_back(
        whole ? json::object{{"metadata", named}, {"data", data}}
              : json::object{{"kind", "PartialObjectMetadata"}, {"apiVersion", "meta.k8s.io/v1"}, {"metadata", named}});
    encoder.append(encoded, *item);
    if (!encoder.is_protobuf()) continue;
    const auto bytes = encoder.measure(*item, *item);
    EXPECT_EQ(encoder.known_size(*item), whole ? bytes : 0);
    size += bytes;
  }
  const api::group_version_kind kind{whole ? "" : "meta.k8s.io", "v1",
                                     whole ? "ConfigMapList" : "PartialObjectMetadataList"};
  const json::object list{
      {"kind", kind.kind}, {"apiVersion", kind.api_version()}, {"metadata", metadata}, {"items", items}};
  return {encoder.head(size) + encoded + encoder.tail(),
          form.bytes == representation::encoding::json
              ? json::serialize(list) + "\n"
              : schema::encode_protobuf(list, *registry::builtin().type(kind))};
}

TEST(list_encoder, items_make_the_same_bytes_as_the_whole_list) {
  for (const auto bytes : {representation::encoding::json, representation::encoding::protobuf})
    for (const auto shape : {representation::shape::object, representation::shape::partial_metadata})
      for (const std::size_t count : {0, 1, 20, 200}) {
        const auto [actual, expected] = both_encodings(count, {bytes, shape});
        EXPECT_TRUE(actual == expected) << count;
      }
}

TEST(list_encoder, reuses_a_compressed_run_only_for_the_same_objects_and_form) {
  const auto type = registry::hold(registry::shared_builtin(), "", "v1", "configmaps");
  const auto item = [](std::int64_t revision) {
    return api::object::make({{"metadata", json::object{{"name", std::string(40'000, 'x')}}}}, revision);
  };
  std::vector items{item(1), item(2), item(3)};
  const auto checked_run = [&](representation form) {
    list_encoder encoder(*type, form, {}), reference(*type, form, {});
    std::string rest, expected;
    auto run = encoder.compress_run(rest, items);
    EXPECT_FALSE(encoder.compress_run(rest, std::span(items).first(1)));
    for (const auto& each : items)
      reference.append(expected, *each);
    reference.append(expected, *items.front());
    text::gzip_writer writer;
    auto packed = writer.write("head", false);
    writer.append(packed, *run);
    packed += writer.write(rest, true);
    EXPECT_TRUE(text::gunzip(packed, 1 << 20) == "head" + expected);
    return run;
  };
  for (const auto bytes : {representation::encoding::json, representation::encoding::protobuf})
    for (const auto shape : {representation::shape::object, representation::shape::partial_metadata}) {
      const auto first = checked_run({bytes, shape});
      EXPECT_EQ(checked_run({bytes, shape}), first);
      items.back() = item(items.back()->revision() + 1);
      EXPECT_NE(checked_run({bytes, shape}), first);
    }
}

TEST(list_encoder, has_protobuf_for_every_built_in_list) {
  for (const auto& type : registry::builtin().all()) {
    if (!type.verbs.has(schema::verb::list)) continue;
    ASSERT_TRUE(list_encoder(type, {representation::encoding::protobuf}, {}).is_protobuf()) << type.list_kind;
    EXPECT_EQ(registry::builtin().type({type.gvk.group, type.gvk.version, type.list_kind})->find("items")->number, 2);
  }
}

} // namespace
} // namespace troupe::policies::routing
