#include "policies/manifests/manifest_objects.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::manifests {

using testing::ElementsAre;
using testing::StartsWith;

TEST(manifest_objects, applies_namespaces_first_and_drops_server_fields) {
  const auto set = collect_manifests({{"a.yaml", "apiVersion: v1\nkind: Secret\nstatus: {}\n"
                                                 "metadata: {name: s, uid: u, resourceVersion: '3'}\n---\n"},
                                      {"b.json", R"({"apiVersion":"v1","kind":"Namespace","metadata":{"name":"n"}})"}});
  ASSERT_EQ(set.objects.size(), 2U);
  EXPECT_EQ(set.objects[0].file, "b.json");
  EXPECT_EQ(set.objects[0].title, "Namespace n");
  EXPECT_EQ(api::json::serialize(set.objects[1].body),
            R"({"apiVersion":"v1","kind":"Secret","metadata":{"name":"s"}})");
  EXPECT_THAT(set.errors, testing::IsEmpty());
}

TEST(manifest_objects, a_bad_file_does_not_block_the_others) {
  const std::string secret = "{apiVersion: v1, kind: Secret, metadata: {name: s}}";
  const auto set =
      collect_manifests({{"a.yaml", secret + "\n---\na: [\n"},
                         {"b.yaml", secret},
                         {"c.yaml", "{apiVersion: v1, kind: Secret, metadata: {name: s, namespace: default}}"},
                         {"d.yaml", "replicas: 3"},
                         {"e.yaml", troupe::failure("unreadable")}});
  EXPECT_EQ(set.objects.size(), 1U);
  std::vector<std::string> texts;
  texts.reserve(set.errors.size());
  for (const auto& each : set.errors)
    texts.push_back(each.text());
  EXPECT_THAT(texts, ElementsAre(StartsWith("a.yaml: line "), "c.yaml: Secret s is already defined in b.yaml",
                                 StartsWith("d.yaml: each object needs"), "e.yaml: unreadable"));
}

TEST(manifest_objects, an_object_is_removed_only_from_a_valid_file) {
  const std::string secret = "{apiVersion: v1, kind: Secret, metadata: {name: s}}";
  const std::string other = "{apiVersion: v1, kind: Secret, metadata: {name: other}}";
  const auto earlier = compare_inventory({}, collect_manifests({{"a.yaml", secret}})).defined;
  const auto with = [&](const std::vector<manifest_file>& files) {
    return compare_inventory(earlier, collect_manifests(files));
  };
  ASSERT_EQ(earlier.size(), 1U);
  EXPECT_EQ(with({{"a.yaml", other}}).removed, earlier);
  EXPECT_EQ(with({{"a.yaml", "# empty"}}).removed, earlier);
  EXPECT_EQ(with({{"a.yaml", "["}}).defined, earlier);
  EXPECT_TRUE(with({{"a.yaml", other}, {"b.yaml", secret}}).removed.empty());
  EXPECT_TRUE(with({{"b.yaml", other}}).removed.empty());
}

TEST(manifest_objects, a_marker_skips_a_file) {
  const auto set = collect_manifests({{"a.yaml.skip", "["}, {"sub/a.yaml", "["}});
  EXPECT_THAT(set.errors, testing::IsEmpty());
  ASSERT_EQ(set.skipped.size(), 1U);
  EXPECT_EQ(set.skipped[0].text(), "sub/a.yaml: a.yaml.skip exists");
}

TEST(manifest_objects, ignores_the_files_of_editors) {
  EXPECT_TRUE(is_manifest_name("App.YML"));
  for (const auto* name : {".app.yaml", "app.yaml~", "app.yaml.swp", "README.md"})
    EXPECT_FALSE(is_manifest_name(name)) << name;
}

} // namespace troupe::policies::manifests
