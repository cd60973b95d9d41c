#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/saved_store.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include "storage/backup/writer.hpp"
#include "tests/tools/store/scratch.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

TEST(saved_store, recommends_the_highest_intact_sequence_of_a_single_lineage) {
  const tools::store::test::scratch dir;
  std::filesystem::create_directory(dir / "scheduled-backups");
  const auto save = [&](int sequence, const char* lineage, bool is_complete) {
    policies::cluster::backup_entry saved;
    saved.taken += std::chrono::hours(500'000 - sequence);
    saved.source = "a";
    saved.sequence = sequence;
    saved.lineage = lineage;
    storage::backup::writer out({1, ""});
    out.add(storage::backup::shard{0, 5});
    if (is_complete) out.end();
    auto path = dir / "scheduled-backups/" + policies::cluster::backup_names("1a2b3c4d").name_of(saved);
    tools::store::test::write(path, out.take());
    return path;
  };
  save(1, "initial", true);
  const auto newest = save(2, "initial", true);
  save(3, "initial", false);
  cluster_config config;
  config.data_dir = dir.path;
  config.node_name = "a";
  for (const auto* cluster_id : {"", "1a2b3c4d"}) {
    config.cluster_id = cluster_id;
    EXPECT_EQ(local_stores().newest_backup(config), newest);
  }
  save(4, "0123abcd", true);
  const auto advice = lost_state_text(config, "", local_host());
  EXPECT_NE(advice.find("troupe backup restore --from " + dir.path), std::string::npos) << advice;
}

} // namespace
} // namespace troupe::actors::cluster
