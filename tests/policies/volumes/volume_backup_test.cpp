#include "policies/volumes/volume_backup.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

struct volume_selection_test : testing::Test {
  static api::json::object annotated(const char* ns, const char* name, const char* choice) {
    api::json::object body{{"metadata", api::json::object{{"namespace", ns}, {"name", name}, {"uid", name}}}};
    if (*choice != '\0') api::set_at(body, {"metadata", "annotations", "troupe.dev/backup"}, choice);
    return body;
  }
  void add_claim(const char* name, const char* choice, const char* driver = "local.troupe.dev") {
    auto claim = annotated("shop", name, choice), volume = annotated("", name, "");
    claim["spec"] = api::json::object{{"volumeName", name}, {"storageClassName", "local"}};
    api::set_at(volume, {"spec", "claimRef"}, claim.at("metadata"));
    api::set_at(volume, {"spec", "csi", "driver"}, driver);
    objects.claims.put(api::object::make(claim));
    objects.volumes.put(api::object::make(volume));
  }
  [[nodiscard]] std::string selected() const {
    std::string names;
    for (const auto& each : select_volumes(objects).claims)
      if (each.selected) names += each.claim->name();
    return names;
  }

  storage_objects objects;
};

TEST_F(volume_selection_test, the_most_specific_annotation_decides) {
  add_claim("a", "");
  add_claim("b", "true");
  add_claim("c", "false");
  EXPECT_EQ(selected(), "b");
  objects.classes.put(api::object::make(annotated("", "local", "true")));
  EXPECT_EQ(selected(), "ab");
  objects.namespaces.put(api::object::make(annotated("", "shop", "false")));
  EXPECT_EQ(selected(), "b");
}

TEST_F(volume_selection_test, an_annotation_without_effect_is_an_error) {
  add_claim("a", "yes");
  add_claim("b", "true", "nfs.example.com");
  add_claim("c", "", "nfs.example.com");
  EXPECT_EQ(selected(), "");
  EXPECT_EQ(select_volumes(objects).errors.size(), 2U);
}

TEST_F(volume_selection_test, volumes_that_share_pods_form_one_group) {
  for (const auto* name : {"a", "b", "c", "d"})
    add_claim(name, "true");
  api::object_table pods;
  for (const auto* name : {"ac", "bc", "d"}) {
    auto pod = annotated("shop", name, "");
    for (const char claim : std::string_view(name))
      api::ensure_array(api::ensure_object(pod, {"spec"}), "volumes")
          .push_back(api::json::parse(fmt::format(R"({{"persistentVolumeClaim":{{"claimName":"{}"}}}})", claim)));
    pods.put(api::object::make(pod));
  }
  const auto claims = select_volumes(objects).claims;
  EXPECT_EQ(consistency_group(claims.at(0), claims, pods).size(), 3U);
  EXPECT_EQ(consistency_group(claims.at(3), claims, pods).size(), 1U);
}

TEST_F(volume_selection_test, a_volume_outside_the_directory_of_its_class_is_reported) {
  add_claim("a", "");
  auto type = annotated("", "local", "");
  objects.classes.put(api::object::make(type));
  EXPECT_TRUE(select_volumes(objects).warnings.empty());
  api::set_at(type, {"parameters", "directory"}, "/disk/");
  objects.classes.put(api::object::make(type));
  EXPECT_EQ(select_volumes(objects).warnings.size(), 1U);
  api::json::object volume(objects.volumes.find({"", "a"})->body(), api::json::storage_ptr());
  api::set_at(volume, {"spec", "csi", "volumeHandle"}, "/disk/troupe-volumes/a");
  objects.volumes.put(api::object::make(volume));
  EXPECT_TRUE(select_volumes(objects).warnings.empty());
}

TEST(volume_backup_index, accepts_only_its_own_names) {
  const std::string file = "index/shop/data/1700000000000000_u-1_0123abcd_42.json";
  const auto backup = parse_index_file(file).value();
  EXPECT_EQ(api::format_time(backup.taken), "2023-11-14T22:13:20Z");
  EXPECT_EQ(backup.bytes, 42);
  EXPECT_FALSE(parse_index_file(file + ".new"));
  EXPECT_FALSE(parse_index_file("index/shop/data/1_u__42.json"));
  EXPECT_FALSE(parse_index_file("index/shop/data/1_.._0123abcd_42.json"));
  EXPECT_EQ(repository_folder(parse_index_file("index/shop/data/1_u_0123abcd_42_s2_ffffffff.json").value()),
            "repositories/shop/data/u_ffffffff/");
}

TEST_F(volume_selection_test, a_pvc_counts_as_deleted_once_it_terminates_or_is_replaced) {
  auto body = annotated("shop", "a", "");
  const auto claim = api::object::make(body);
  api::set_at(body, {"metadata", "deletionTimestamp"}, "2026-01-01T00:00:00Z");
  const auto terminating = api::object::make(body);
  EXPECT_FALSE(was_deleted_since(*claim, claim));
  EXPECT_TRUE(was_deleted_since(*claim, nullptr));
  EXPECT_TRUE(was_deleted_since(*claim, api::object::make(annotated("shop", "b", ""))));
  EXPECT_TRUE(was_deleted_since(*claim, terminating));
  EXPECT_FALSE(was_deleted_since(*terminating, terminating)) << "a pod can keep using such a PVC, so it needs backups";
}

TEST(volume_transfer_timeout_test, allows_a_slow_link_but_not_an_endless_transfer) {
  EXPECT_TRUE(volume_transfer_timeout(0) == std::chrono::hours(24));
  // 100 GiB take ten days at 1 Mbit/s.
  EXPECT_TRUE(volume_transfer_timeout(std::uint64_t{100} << 30) > std::chrono::days(10));
  EXPECT_TRUE(volume_transfer_timeout(UINT64_MAX) == std::chrono::days(30));
}

} // namespace
} // namespace troupe::policies::cluster
