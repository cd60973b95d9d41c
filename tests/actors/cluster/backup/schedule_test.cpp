#include "actors/cluster/backup/schedule.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "tests/actors/backup/memory_archive.hpp"
#include "tests/actors/backup/scene.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::backup {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

struct backup_rounds_test : scene {
  backup_rounds_test() { start(); }
  ~backup_rounds_test() override { schedule = nullptr; }

  void restart() {
    if (schedule) caf::anon_send_exit(schedule, caf::exit_reason::user_shutdown);
    schedule_config config{"cluster", "host", 1h, 2, {}, local};
    config.open_remote = [this](const auto&) { return std::make_unique<memory_bucket>(bucket); };
    schedule = own(spawn_schedule(*self.ptr(), env, dir, config));
    run();
  }
  void skip(std::chrono::minutes time) {
    for (auto left = time; left > 0min; left -= 1min) {
      sched.advance_time(1min);
      run();
    }
  }
  std::string state() { return ask<std::string>(schedule, inspect_atom::value).value_or(""); }

  std::shared_ptr<memory_archive> local = std::make_shared<memory_archive>();
  memory_archive bucket;
  caf::actor schedule;
};

TEST_F(backup_rounds_test, keeps_the_newest_backups_and_its_schedule_across_a_restart) {
  local->files["troupe-cluster-host-20250101T000000Z.backup.part"] = local->files["other"] = "";
  restart();
  skip(6min);
  const auto first = local->names();
  ASSERT_THAT(first, testing::ElementsAre("other", "troupe-cluster-host-20260101T000500Z.backup"));
  restart();
  skip(50min);
  EXPECT_EQ(local->names(), first);
  skip(200min);
  EXPECT_EQ(local->names().size(), 3U);
  EXPECT_FALSE(local->files.contains(first[1]));
  local->files.erase("other");
  EXPECT_EQ(bucket.names(), local->names());
}

TEST_F(backup_rounds_test, a_failed_backup_deletes_nothing) {
  restart();
  skip(70min);
  const auto before = local->names();
  local->status = troupe::failure("the disk is full");
  skip(180min);
  EXPECT_EQ(local->names(), before);
  EXPECT_THAT(state(), HasSubstr("the disk is full"));
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "BackupDegraded");
  local->status = {};
  skip(6min);
  EXPECT_TRUE(health::problems_of(sys).empty());
  EXPECT_NE(local->names(), before);
  EXPECT_THAT(state(), HasSubstr(R"("error":"")"));
}

TEST_F(backup_rounds_test, a_failed_upload_is_repeated_without_a_new_backup) {
  bucket.status = troupe::failure("AccessDenied");
  restart();
  skip(16min);
  EXPECT_THAT(metrics::instruments::instance().page("troupe_backup"), HasSubstr("troupe_backup_failures_total 3"));
  bucket.status = {};
  restart();
  skip(6min);
  EXPECT_EQ(local->names().size(), 1U);
  EXPECT_EQ(bucket.names(), local->names());
}

TEST_F(backup_rounds_test, an_unmounted_destination_is_reported_and_stays_empty) {
  restart();
  skip(6min);
  const auto share = std::exchange(local->files, {});
  restart();
  skip(70min);
  EXPECT_TRUE(local->files.empty());
  EXPECT_THAT(state(), HasSubstr("mount its disk"));
  local->files = share;
  skip(6min);
  EXPECT_EQ(local->names().size(), 2U);
}

TEST_F(backup_rounds_test, backups_from_the_future_and_corrupt_ones_do_not_displace_good_ones) {
  restart();
  skip(6min);
  const auto first = local->names().at(0);
  bucket.files["troupe-cluster-host-20300101T000000Z.backup"] = local->files[first];
  skip(60min);
  const auto second = local->names().at(1);
  ++local->files[second].back();
  local->status = troupe::failure("the disk is full");
  skip(70min);
  local->status = {};
  skip(6min);
  EXPECT_TRUE(local->files.contains(first));
  EXPECT_THAT(bucket.names(), testing::ElementsAre(HasSubstr("-2026"), HasSubstr("-2026")));
}

} // namespace
} // namespace troupe::actors::backup
