#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/lifecycle.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/process/process_steps.hpp"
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
    node->loaded = std::make_shared<node_keys>(unwrap(open_pki(host.config, local_host())), host.config, env);
    node->flags = host.config;
    node->directory = own(sys.spawn(directory::directory));
    node->process->set_serving();
    own(sys.spawn(supervisor::supervisor, supervisor::supervisor_config{"node", lifecycle_children({env, node})}));
    run();
  }

  void publish() {
    actors::notify(node->process->lifecycle(), nodes_atom::value, share(node_list{record}));
    run();
    pass(3s);
  }

  machine host;
  std::string roster = host.config.data_dir + "/roster.json";
  policies::cluster::node_record record;
  std::shared_ptr<running_node> node;
};

TEST_F(lifecycle_test, a_running_node_rewrites_and_reports_lost_files) {
  for (const auto* name : {"roster.json", "cluster.json", "pki/ca.key", "pki/node.crt", recovery_file::keys}) {
    const auto intact = host.file(name);
    ASSERT_NE(intact, "") << name;
    unwrap(local_disk().remove(std::filesystem::path(host.config.data_dir) / name));
    pass(2s);
    EXPECT_EQ(host.file(name), intact) << name;
  }
  EXPECT_EQ(health::problems_of(sys).size(), 5U);
}

TEST_F(lifecycle_test, silent_corruption_is_never_read_and_is_set_aside) {
  pass(2s);
  const auto file = host.config.data_dir + "/pki/sa.key", intact = host.file("pki/sa.key");
  const auto modified = std::filesystem::last_write_time(file);
  unwrap(local_disk().save_private(file, "corrupt"));
  std::filesystem::last_write_time(file, modified);
  EXPECT_EQ(local_host().disk().load(file).value(), intact);
  pass(35s);
  EXPECT_EQ(host.file("pki/sa.key"), intact);
  EXPECT_EQ(host.file("pki/sa.key.damaged-1"), "corrupt");
}

TEST_F(lifecycle_test, a_file_that_cannot_be_rewritten_is_reported_until_it_is_restored) {
  unwrap(local_disk().remove(roster));
  std::filesystem::create_directory(roster + ".new");
  pass(2s);
  EXPECT_TRUE(lists_problem(sys, "FileNotRepaired"));
  EXPECT_TRUE(node->is_damaged);
  std::filesystem::remove(roster + ".new");
  pass(2s);
  EXPECT_FALSE(lists_problem(sys, "FileNotRepaired"));
  EXPECT_EQ(host.file("roster.json"), "[]\n");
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

TEST_F(lifecycle_test, a_check_in_replaces_the_records_only_without_links) {
  const auto before_rotation = record;
  record.keys = policies::cluster::key_status{{}, {1, "add-ca"}};
  publish();
  for (const bool is_linked : {true, false}) {
    node->process->set_linked(is_linked);
    node->process->set_checked_in({before_rotation});
    run();
    pass(3s);
    EXPECT_EQ(node->own_record()->keys.has_value(), is_linked);
  }
}

TEST_F(lifecycle_test, a_restarted_actor_follows_the_records) {
  caf::anon_send_exit(node->process->lifecycle(), caf::exit_reason::kill);
  run();
  pass(1s);
  record.place(policies::cluster::known_components("worker,scheduler"));
  publish();
  EXPECT_EQ(load_instance(host.config.data_dir).value().components(), record.components());
}

} // namespace

} // namespace troupe::actors::cluster
