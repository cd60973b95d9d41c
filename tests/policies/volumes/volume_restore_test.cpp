#include "policies/volumes/volume_restore.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::cluster {
namespace {

TEST(volume_restore_test, a_restore_names_the_backups_that_it_leaves_out) {
  const auto former = parse_index_file("index/shop/data/1_old_aaaaaaaa_9.json").value(),
             data = parse_index_file("index/shop/data/2_new_bbbbbbbb_0.json").value(),
             wal = parse_index_file("index/shop/wal/2_wal_cccccccc_0.json").value(),
             clone = parse_index_file("index/shop/data/3_new_dddddddd_0_01234567.json").value();
  const backup_list index{former, data, wal};
  EXPECT_TRUE(restore_warnings(index, {data, wal}, true, {}).empty());
  EXPECT_TRUE(restore_warnings(index, {data, wal}, false, {}).at(0).ends_with("--backup aaaaaaaa"));
  EXPECT_TRUE(restore_warnings(index, {data}, true, {}).at(0).ends_with("--backup cccccccc"));
  EXPECT_TRUE(restore_warnings({data, clone}, {data}, false, {}).at(0).starts_with("lineage 01234567 has a newer"));
  const index_record saved{.group = {"data", "wal"}};
  EXPECT_TRUE(backup_caveats(data, saved, index).empty());
  EXPECT_EQ(backup_caveats(data, saved, {data}).size(), 1U);
}

TEST(volume_restore_test, a_directory_on_another_node_gets_a_complete_command_for_each_choice) {
  const auto backup = parse_index_file("index/shop/data/2_new_bbbbbbbb_0.json").value();
  const auto chosen = choose_existing_data(backup, {"old"}, "new", node_choice::for_all_claims);
  ASSERT_FALSE(chosen);
  EXPECT_THAT(chosen.error().message(), testing::HasSubstr("'troupe backup restore data -n shop --node old'"));
  EXPECT_THAT(chosen.error().message(),
              testing::HasSubstr("'troupe backup restore data -n shop --backup bbbbbbbb --node new'"));
}

TEST(volume_restore_test, a_pvc_keeps_its_metadata_and_its_schedule_but_not_its_binding) {
  const auto saved = index_record::decode(R"({"spec": {"volumeName": "old"}, "labels": {"app": "db"}, "scheduled": true,
    "annotations": {"meta.helm.sh/release-name": "db", "pv.kubernetes.io/bind-completed": "yes",
                    "volume.kubernetes.io/storage-provisioner": "p", "volume.kubernetes.io/selected-node": "lost"}})")
                         .value();
  const auto claim = restored_claim(saved, {{"shop", "data"}, "new", "n2"});
  EXPECT_EQ(claim.at("metadata"), api::json::parse(R"({"namespace": "shop", "name": "data", "labels": {"app": "db"},
    "annotations": {"meta.helm.sh/release-name": "db", "volume.kubernetes.io/selected-node": "n2",
                    "troupe.dev/backup": "true"}})"));
  EXPECT_EQ(api::string_at(claim, {"spec", "volumeName"}), "new");
  EXPECT_EQ(restored_claim(saved, {{"shop", "copy"}, "new", "n2", true, true}).at("metadata"),
            api::json::parse(R"({"namespace": "shop", "name": "copy"})"));
}

} // namespace
} // namespace troupe::policies::cluster
