#include "policies/backup/interface/backup_schedule.hpp"
#include "tools/backup/backup_file.hpp"
#include <gmock/gmock.h>

namespace troupe::tools::backup {
namespace {

struct backup_file_choice : ::testing::Test {
  std::vector<std::string> names{"volumes", "troupe-", "my-own.backup"}, damaged{};

  std::string add(std::int64_t sequence, int day, const std::string& lineage = "initial",
                  std::string_view cluster_id = "1a2b3c4d") {
    const policies::cluster::backup_entry entry{.taken = api::time_point(std::chrono::days(20'000 + day)),
                                                .source = "host-" + std::to_string(day),
                                                .sequence = sequence,
                                                .lineage = lineage};
    return names.emplace_back(policies::cluster::backup_names(cluster_id).name_of(entry));
  }
  [[nodiscard]] std::string choose(std::string_view lineage = "") const {
    const auto chosen = choose_backup_file(
        names, lineage, [this](const std::string& name) { return std::ranges::count(damaged, name) == 0; });
    return chosen ? *chosen : "error: " + chosen.error().message();
  }
};

TEST_F(backup_file_choice, the_sequence_decides_and_damaged_files_are_skipped) {
  const auto newest = add(10, 1);
  const auto from_wrong_clock = add(9, 900);
  EXPECT_EQ(choose(), newest);
  damaged.push_back(newest);
  EXPECT_EQ(choose(), from_wrong_clock);
  damaged.push_back(from_wrong_clock);
  EXPECT_THAT(choose(), ::testing::HasSubstr("no backup passed verification"));
}

TEST_F(backup_file_choice, partial_and_unrelated_files_are_ignored) {
  add(1, 1);
  names.back() += ".part";
  EXPECT_THAT(choose(), ::testing::HasSubstr("no cluster backups"));
}

TEST_F(backup_file_choice, the_user_chooses_between_lineages) {
  using ::testing::HasSubstr;
  const auto older = add(1, 1);
  const auto production = add(2, 2);
  const auto drill = add(3, 3, "0badcafe");
  EXPECT_THAT(choose(), ::testing::AllOf(HasSubstr(production), HasSubstr(drill), ::testing::Not(HasSubstr(older))));
  EXPECT_EQ(choose("initial"), production);
  EXPECT_EQ(choose("0badcafe"), drill);
  EXPECT_THAT(choose("ffffffff"), HasSubstr("no backups of lineage ffffffff"));
}

TEST_F(backup_file_choice, a_shared_lineage_name_does_not_select_a_cluster) {
  add(1, 1);
  add(2, 2, "initial", "99999999");
  EXPECT_THAT(choose("initial"), ::testing::HasSubstr("several clusters"));
}

} // namespace
} // namespace troupe::tools::backup
