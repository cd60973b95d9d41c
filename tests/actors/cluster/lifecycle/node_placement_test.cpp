#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "tests/actors/cluster/lifecycle/server.hpp"

namespace troupe::actors::cluster {
namespace {

using policies::cluster::known_components;

struct node_placement_test : testing::Test {
  node_placement_test() { host.config.options.edit<actors::runtime::runtime_options>().kind = runtime_kind::hollow; }

  void join(std::string_view components) { config = host.join(cluster.string_for(ca), components).value(); }
  void reassign(std::string_view components) {
    cluster.assign(components);
    ASSERT_TRUE(standing_in_cluster(config, &records) == join::standing::member);
  }
  [[nodiscard]] bool restarts(bool requested) const {
    auto node = running_as(config);
    node.records = records;
    node.placement_needs_restart = requested;
    return requests_restart(placement_step(), node);
  }
  [[nodiscard]] bool has_file(const std::string& name) const {
    return std::filesystem::exists(config.data_dir + "/" + name);
  }
  [[nodiscard]] std::int64_t saved_version() const {
    return api::int_at(api::json::parse(host.file("cluster.json")), {"version"});
  }

  certificates::credential ca = make_ca();
  fake_control_plane cluster{ca, ca};
  machine host;
  node_list records;
  cluster_config config;
};

TEST_F(node_placement_test, older_releases_reject_only_a_directory_that_roles_cannot_describe) {
  join("worker");
  EXPECT_EQ(saved_version(), 2);
  reassign("worker,scheduler");
  EXPECT_FALSE(restarts(false));
  EXPECT_EQ(saved_version(), 3);
  EXPECT_EQ(load_instance(config.data_dir)->components(), known_components("worker,scheduler"));
}

TEST_F(node_placement_test, an_older_cluster_does_not_get_a_request_for_components) {
  cluster.downgrade();
  EXPECT_NE(host.join(cluster.string_for(ca), "scheduler").error().message().find("upgrade the cluster"),
            std::string::npos);
  EXPECT_TRUE(cluster.seen("/troupe/v1/join").empty());
  join("worker");
  EXPECT_EQ(standing_in_cluster(config), join::standing::unrecorded);
}

TEST_F(node_placement_test, a_new_api_server_gets_its_keys_before_the_restart) {
  join("store");
  EXPECT_FALSE(has_file("pki/ca.key"));
  reassign("store,apiserver");
  EXPECT_TRUE(restarts(false));
  EXPECT_EQ(host.file("pki/ca.key"), ca.key.private_pem());
}

TEST_F(node_placement_test, a_node_keeps_its_placement_while_it_cannot_get_the_credentials) {
  join("scheduler");
  reassign("scheduler,store");
  cluster.refuse(503, "starting");
  EXPECT_FALSE(restarts(true));
  EXPECT_EQ(run_blocking(adopt_placement({local_host()}, config))->components(), known_components("scheduler"));
}

TEST_F(node_placement_test, a_node_deletes_the_secrets_of_components_that_it_lost) {
  join("control-plane");
  config.founder = true;
  for (const auto* name : {"/pki/admin.key", "/kubeconfig"})
    ASSERT_TRUE(certificates::save_private(config.data_dir + name, "secret"));
  reassign("scheduler");
  EXPECT_TRUE(restarts(false));
  const auto adopted = run_blocking(adopt_placement({local_host()}, config)).value();
  EXPECT_FALSE(adopted.control_plane || adopted.founder);
  EXPECT_TRUE(has_credentials_for(adopted, local_disk()));
  for (const auto* name : {"pki/ca.key", "pki/sa.key", "pki/admin.key", "kubeconfig"})
    EXPECT_FALSE(has_file(name)) << name;
}

} // namespace
} // namespace troupe::actors::cluster
