#include "policies/volumes/unrestored_backups.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::cluster {
namespace {

/// The cluster was restored from a backup of 10:00. The PVC shop/data with the UID "old" was saved at 11:00.
struct unrestored_backups_test : testing::Test {
  using content = existing_volume::content;

  static api::time_point at_hour(int hour) { return api::time_point(std::chrono::hours(hour)); }
  void add_backup(const char* uid, const char* id, int hour, std::string_view owner) {
    index.push_back({{"shop", "data"}, at_hour(hour), uid, id, 9, hour, std::string(owner)});
  }
  void add_volume(const char* uid, int hour, content data) {
    volumes.push_back({{"shop", "data"}, uid, at_hour(hour), data});
  }
  /// Returns the lines that the command prints.
  [[nodiscard]] std::string report() const {
    std::string lines;
    for (const auto& each : find_unrestored_backups(index, volumes, lineage, restored))
      lines += (each.is_lost ? "error: " : "warning: ") + each.message + "\n";
    return lines;
  }
  void expect_report(const std::string& start, const std::string& arguments) const {
    EXPECT_THAT(report(), testing::StartsWith(start));
    EXPECT_THAT(report(), testing::HasSubstr("'troupe backup restore data -n shop" + arguments + "'"));
  }

  backup_lineage lineage = backup_lineage::decode(backup_lineage().child(1, at_hour(10)).encode()).value();
  backup_list index{{{"shop", "data"}, at_hour(11), "old", "aaaaaaaa", 9, 11}};
  std::vector<existing_volume> volumes;
  restored_claims restored;
};

TEST_F(unrestored_backups_test, a_pvc_that_is_newer_than_the_cluster_backup_is_an_error_in_any_lineage) {
  expect_report("error: shop/data has a backup but no volume", "");
  index[0].lineage = "ffffffff";
  expect_report("error: shop/data has a backup but no volume", " --backup aaaaaaaa");
}

TEST_F(unrestored_backups_test, a_recreated_pvc_is_an_error_until_its_backup_is_restored) {
  add_volume("new", 12, content::present);
  expect_report("error: shop/data was recreated", " --backup aaaaaaaa --overwrite");
  add_backup("new", "bbbbbbbb", 13, lineage.id);
  expect_report("error: shop/data was recreated", " --backup aaaaaaaa --overwrite");
  restored.add("old");
  EXPECT_EQ(report(), "");
}

TEST_F(unrestored_backups_test, a_pvc_with_another_kind_of_volume_gets_a_copy) {
  add_volume("new", 12, content::not_local);
  expect_report("error: shop/data was recreated without", " --backup aaaaaaaa --to data-restored");
}

TEST_F(unrestored_backups_test, a_pvc_that_was_pending_in_the_cluster_backup_is_an_error) {
  add_volume("old", 12, content::present);
  expect_report("error: shop/data got a new volume", " --backup aaaaaaaa --overwrite");
}

TEST_F(unrestored_backups_test, a_pvc_that_a_user_deleted_is_a_warning) {
  index[0].taken = at_hour(9);
  expect_report("warning: shop/data has a backup but no volume", "");
  add_backup("old", "bbbbbbbb", 13, lineage.id);
  expect_report("warning: shop/data has a backup but no volume", "");
  lineage = {};
  expect_report("warning: shop/data has a backup but no volume", "");
}

TEST_F(unrestored_backups_test, each_earlier_pvc_with_the_name_gets_its_own_command) {
  add_backup("second", "bbbbbbbb", 12, initial_lineage);
  expect_report("error: ", " --backup aaaaaaaa");
  expect_report("error: ", "");
}

TEST_F(unrestored_backups_test, the_volume_of_the_backup_is_named_only_if_the_command_cannot_fill_it) {
  add_volume("old", 1, content::present);
  EXPECT_EQ(report(), "");
  volumes[0].data = content::empty;
  expect_report("warning: shop/data is empty", " --backup aaaaaaaa");
  volumes[0].data = content::missing;
  EXPECT_EQ(report(), "");
  index[0].lineage = "ffffffff";
  expect_report("error: shop/data has a backup only in the unrelated lineage ffffffff", " --backup aaaaaaaa");
}

} // namespace
} // namespace troupe::policies::cluster
