#include "policies/backup/interface/backup_protection.hpp"
#include "policies/volumes/repository_check.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

repository_files packs_of_8_mib(int count) {
  repository_files files;
  for (int i = 0; i < count; ++i)
    files[fmt::format("data/00/{:064x}", i)] = 8 << 20;
  return files;
}

TEST(repository_check_test, sixty_scrubs_read_all_data) {
  const auto files = packs_of_8_mib(600);
  repository_check check;
  std::set<std::string> read;
  for (int scrub = 0; scrub < 60; ++scrub) {
    auto chosen = check.next_scrub(files, scrub_scope::rotating);
    EXPECT_EQ(chosen.size(), 10U);
    read.merge(chosen);
    check = repository_check::decode(check.encode()).value();
  }
  EXPECT_EQ(read.size(), files.size());
}

TEST(repository_check_test, a_scrub_reads_at_most_4_gib) {
  EXPECT_EQ(repository_check().next_scrub(packs_of_8_mib(40'000), scrub_scope::rotating).size(), 512U);
}

TEST(repository_check_test, locks_and_foreign_files_are_not_part_of_a_backup) {
  auto files = packs_of_8_mib(2);
  files["locks/" + std::string(64, 'a')] = files["data/.DS_Store"] = 1;
  repository_check check;
  check.set_inventory(files);
  EXPECT_FALSE(check.has_lost(packs_of_8_mib(2)));
  EXPECT_TRUE(check.has_lost(packs_of_8_mib(1)));
}

TEST(repository_check_test, the_status_names_a_file_that_was_not_delivered) {
  const repository_files files{{"config", 1}, {"snapshots/" + std::string(64, 'a'), 1}};
  repository_check check{{}, "key", {{"aaaaaaaa", ""}}};
  check.unreadable = {"config"};
  protection_facts facts;
  facts.interval = std::chrono::hours(12);
  facts.backups = {{.id = "aaaaaaaa"}};
  check.apply(facts.backups, files, "key");
  const auto status = assess_protection(facts, {});
  EXPECT_EQ(status.state, "Unverified");
  EXPECT_NE(status.message.find("did not deliver the file config"), std::string::npos) << status.message;
}

TEST(repository_check_test, a_backup_needs_its_key) {
  const repository_files files{{"config", 1}, {"snapshots/" + std::string(64, 'a'), 1}};
  const repository_check check{{}, "key", {{"aaaaaaaa", ""}}};
  backup_list backups{{.id = "aaaaaaaa"}};
  for (const std::string key : {"", "key", "other"}) {
    check.apply(backups, files, key);
    EXPECT_EQ(backups[0].health, key == "key" ? backup_health::verified : backup_health::damaged);
  }
}

} // namespace
} // namespace troupe::policies::cluster
