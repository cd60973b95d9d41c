#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "actors/diagnostics/simulation/machine.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

TEST(saved_settings_test, orderly_stops_do_not_end_a_trial) {
  simulation::memory_disk disk;
  cluster_config config;
  config.data_dir = "/data";
  config.options.edit<host_settings_ptr>() = std::make_shared<host_settings>();
  auto& copy = settings_state(config).copy;
  copy.trial = stored_settings::host_values{{{"audit", "new"}}};
  for (int start = 0; start < 5; ++start) {
    copy.note_start({});
    ASSERT_TRUE(copy.trial) << start;
    ASSERT_TRUE(disk.save_private(settings_file(config), encode(copy)));
    record_orderly_stop(config, disk);
    load_saved_settings(config, disk, true);
  }

  copy.note_start({});
  ASSERT_TRUE(disk.save_private(settings_file(config), "reverted"));
  record_orderly_stop(config, disk);
  EXPECT_EQ(disk.load(settings_file(config)), "reverted");
}

} // namespace
} // namespace troupe::actors::cluster
