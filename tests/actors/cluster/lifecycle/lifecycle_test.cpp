#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/lifecycle.hpp"
#include "actors/cluster/process/process_steps.hpp"
#include "actors/framework/directory/directory.hpp"
#include "tests/actors/cluster/lifecycle/server.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::cluster {

namespace {

using namespace std::chrono_literals;

/// A worker that knows no API server.
struct lifecycle_test : actor_fixture {
  lifecycle_test() {
    unwrap(open_pki(host.config, local_host()));
    host.config.place(policies::cluster::worker_components);
    unwrap(save_instance(host.config, local_host()));
    unwrap(link::save_nodes(roster, {}));
    record.id = host.config.node_id;
    record.place(host.config.components());
    node = std::make_shared<running_node>(running_as(host.config));
    node->flags = host.config;
    node->directory = own(sys.spawn(directory::directory));
    node->process->serving = true;
    own(sys.spawn(supervisor::supervisor, supervisor::supervisor_config{"node", lifecycle_children({env, node})}));
    run();
  }

  void publish() {
    actors::notify(node->process->lifecycle.get(), nodes_atom::value, share(node_list{record}));
    run();
    pass(3s);
  }

  machine host;
  std::string roster = host.config.data_dir + "/roster.json";
  policies::cluster::node_record record;
  std::shared_ptr<running_node> node;
};

TEST_F(lifecycle_test, a_lost_or_damaged_roster_is_reported_until_it_is_restored) {
  unwrap(local_disk().remove(roster));
  pass(2s);
  EXPECT_TRUE(lists_problem(sys, "RosterUnreadable"));
  unwrap(link::save_nodes(roster, {}));
  std::filesystem::last_write_time(roster, std::filesystem::last_write_time(roster) - 1h);
  pass(2s);
  EXPECT_FALSE(lists_problem(sys, "RosterUnreadable"));
  unwrap(local_disk().save_private(roster, "{"));
  pass(2s);
  EXPECT_TRUE(lists_problem(sys, "RosterUnreadable"));
}

TEST_F(lifecycle_test, a_full_disk_is_reported_until_it_has_room) {
  report_disk_level(node->problems, storage::engine::disk_level::low);
  EXPECT_TRUE(lists_problem(sys, "StoreDiskFull"));
  report_disk_level(node->problems, storage::engine::disk_level::ample);
  EXPECT_FALSE(lists_problem(sys, "StoreDiskFull"));
}

TEST_F(lifecycle_test, only_lasting_obstacles_are_reported) {
  record.place({component::scheduler});
  record.keys = policies::cluster::key_status{{}, {1, "add-ca"}};
  publish();
  EXPECT_TRUE(health::problems_of(sys).empty());
  pass(63s);
  EXPECT_TRUE(lists_problem(sys, "PlacementNotApplied"));
  EXPECT_TRUE(lists_problem(sys, "KeysNotUpdated"));
  EXPECT_TRUE(node->process->requested == process_exit::none);
  record.place(host.config.components());
  record.keys = policies::cluster::key_status{};
  publish();
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(lifecycle_test, a_restarted_actor_follows_the_records) {
  caf::anon_send_exit(node->process->lifecycle.get(), caf::exit_reason::kill);
  run();
  pass(1s);
  record.place(policies::cluster::known_components("worker,scheduler"));
  publish();
  EXPECT_EQ(load_instance(host.config.data_dir).value().components(), record.components());
}

} // namespace

} // namespace troupe::actors::cluster
