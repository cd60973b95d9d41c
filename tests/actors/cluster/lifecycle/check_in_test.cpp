#include "actors/cluster/lifecycle/certificate_renewal.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "policies/cluster/join/restoration.hpp"
#include "tests/actors/cluster/lifecycle/server.hpp"

namespace troupe::actors::cluster {
namespace {

struct member {
  certificates::credential ca = make_ca();
  fake_control_plane cluster{ca, ca};
  machine m;
  cluster_config config;
  member() {
    auto got = m.join(cluster.string_for(ca));
    EXPECT_TRUE(got.has_value()) << got.error();
    if (got) config = *got;
  }
};

TEST(check_in, a_node_tells_where_it_is_and_learns_where_the_others_are) {
  member it;
  it.config.node_ip = "127.0.0.9";
  const auto ok = run_blocking(check_in({local_host()}, it.config));
  ASSERT_TRUE(ok.has_value()) << ok.error();
  const auto asked = it.cluster.seen("/troupe/v1/renew");
  ASSERT_EQ(asked.size(), 1U);
  EXPECT_EQ(joining::decode_renew_request(asked[0].body)->address, "127.0.0.9");
  EXPECT_EQ(asked[0].client, "system:node:host7");
  EXPECT_EQ(policies::cluster::decode_nodes(it.m.file("roster.json"))->at(0).address, "127.0.0.2");
}

TEST(check_in, is_repeated_until_the_record_has_the_release_and_the_link_port) {
  const member it;
  const auto own = renew_request_of(it.config, local_host());
  const policies::cluster::node_record current{
      .address = own.address, .link_port = own.link_port, .version = own.program, .placed = own.placed};
  auto before_upgrade = current, other_port = current;
  before_upgrade.version = "0.0.1";
  ++other_port.link_port;
  EXPECT_TRUE(is_recorded(it.config, local_host(), current));
  EXPECT_FALSE(is_recorded(it.config, local_host(), before_upgrade));
  EXPECT_FALSE(is_recorded(it.config, local_host(), other_port));
}

TEST(check_in, is_repeated_after_an_offline_start_although_the_saved_record_is_current) {
  member it;
  const auto own = renew_request_of(it.config, local_host());
  auto roster = saved_roster(it.config.data_dir);
  roster.at(1).placed = own.placed;
  ASSERT_TRUE(is_recorded(it.config, local_host(), roster.at(1)));
  ASSERT_TRUE(certificates::save_public(it.config.data_dir + "/roster.json", policies::cluster::encode(roster)));
  EXPECT_TRUE(needs_check_in(it.config, local_host()));
  it.config.options.edit<check_in_at_start>().has_succeeded = true;
  EXPECT_FALSE(needs_check_in(it.config, local_host()));
  ++it.config.link_port;
  EXPECT_TRUE(needs_check_in(it.config, local_host()));
}

TEST(check_in, tries_every_known_address_until_one_responds) {
  member it;
  fake_control_plane starting(it.ca, it.ca);
  starting.refuse(503, "starting");
  auto roster = saved_roster(it.config.data_dir);
  auto first = roster.at(0);
  first.api_port = starting.address().port;
  // The server that works is reached only at its second address.
  roster.at(0).id = 2;
  roster.at(0).address_hint = "127.0.0.3";
  roster.insert(roster.begin(), first);
  ASSERT_TRUE(certificates::save_public(it.config.data_dir + "/roster.json", policies::cluster::encode(roster)));
  ASSERT_EQ(api_servers(it.config, false, local_disk()).size(), 3U);
  EXPECT_EQ(standing_in_cluster(it.config), join::standing::member);
  EXPECT_EQ(starting.seen("/troupe/v1/renew").size(), 1U);
  EXPECT_EQ(it.cluster.seen("/troupe/v1/renew").size(), 1U);
}

TEST(check_in, outdated_records_do_not_replace_an_address_from_the_operator) {
  member it;
  // The server listens at this address, but its record says 127.0.0.2.
  const auto roster = joining::with_addresses(saved_roster(it.config.data_dir), {"host1=127.0.0.1"}).value();
  ASSERT_TRUE(certificates::save_public(it.config.data_dir + "/roster.json", policies::cluster::encode(roster)));
  ASSERT_TRUE(run_blocking(check_in({local_host()}, it.config)).has_value());
  ASSERT_TRUE(run_blocking(fetch_credentials({local_host()}, it.config)).has_value());
  const auto servers = api_servers(it.config, false, local_disk());
  ASSERT_EQ(servers.size(), 2U);
  EXPECT_EQ(servers[0].host, "127.0.0.1");
  EXPECT_EQ(servers[1].host, "127.0.0.2");
}

TEST(check_in, a_worker_that_returns_during_a_rotation_gets_the_new_ca) {
  member it;
  const auto next = make_ca();
  it.cluster.issue_from(next);
  const auto fetched = run_blocking(fetch_credentials({local_host()}, it.config));
  ASSERT_TRUE(fetched.has_value()) << fetched.error();
  EXPECT_EQ(it.m.file("pki/ca.crt"), next.certificate_pem);
}

TEST(check_in, a_removed_node_does_not_run) {
  member it;
  it.cluster.refuse(401, "this node was removed from the cluster");
  const auto said = run_blocking(check_in({local_host()}, it.config));
  ASSERT_FALSE(said.has_value());
  EXPECT_NE(said.error().message().find("removed"), std::string::npos);
  EXPECT_NE(said.error().message().find("troupe join"), std::string::npos);
}

TEST(check_in, what_the_cluster_has_said_holds_until_it_says_otherwise) {
  member it;
  EXPECT_FALSE(noted_removal(it.config.data_dir));
  it.cluster.refuse(401, "this node was removed from the cluster");
  EXPECT_FALSE(run_blocking(check_in({local_host()}, it.config)).has_value());
  EXPECT_TRUE(noted_removal(it.config.data_dir));
  it.cluster.refuse(503, "starting");
  EXPECT_FALSE(run_blocking(check_in({local_host()}, it.config)).has_value()) << "nobody can be asked, and it knows";
  it.cluster.refuse(200, "");
  EXPECT_TRUE(run_blocking(check_in({local_host()}, it.config)).has_value())
      << "the cluster was restored from a time when it was a member";
  EXPECT_FALSE(noted_removal(it.config.data_dir));
}

TEST(check_in, only_the_clusters_own_word_tells_that_a_node_was_removed) {
  using join::standing;
  member it;
  EXPECT_EQ(standing_in_cluster(it.config), standing::member);
  it.cluster.refuse(401, "this node was removed from the cluster");
  EXPECT_EQ(standing_in_cluster(it.config), standing::removed);
  it.cluster.refuse(401, "Unauthorized");
  EXPECT_EQ(standing_in_cluster(it.config), standing::unanswered);
  it.cluster.refuse(503, "starting");
  EXPECT_EQ(standing_in_cluster(it.config), standing::unanswered);
  // Somebody else answers at that address, and says what the cluster would say.
  const auto stranger = make_ca();
  fake_control_plane other(stranger, stranger);
  other.refuse(401, "this node was removed from the cluster");
  auto nodes = policies::cluster::decode_nodes(it.m.file("roster.json")).value();
  nodes.at(0).api_port = other.address().port;
  ASSERT_TRUE(certificates::save_public(it.config.data_dir + "/roster.json", policies::cluster::encode(nodes)));
  EXPECT_EQ(standing_in_cluster(it.config), standing::unanswered);
  std::filesystem::remove(it.config.data_dir + "/roster.json");
  EXPECT_EQ(standing_in_cluster(it.config), standing::alone);
}

TEST(check_in, a_program_that_does_not_fit_does_not_run) {
  member it;
  it.cluster.refuse(400, "too old");
  EXPECT_EQ(run_blocking(check_in({local_host()}, it.config)).error().message(), "too old");
}

TEST(check_in, a_node_runs_when_nobody_can_be_asked) {
  member it;
  it.cluster.refuse(503, "starting");
  EXPECT_TRUE(run_blocking(check_in({local_host()}, it.config)).has_value());
  std::filesystem::remove(it.config.data_dir + "/roster.json");
  EXPECT_TRUE(run_blocking(check_in({local_host()}, it.config)).has_value());
}

TEST(check_in, a_certificate_is_renewed_with_the_one_that_counts) {
  member it;
  auto parts = renewal_of(it.config, local_host());
  ASSERT_TRUE(parts.has_value()) << parts.error();
  const auto key = certificates::key::make_ec().value();
  const auto got = parts->ask(certificates::make_signing_request(key, "x").value());
  ASSERT_TRUE(got.has_value()) << got.error();
  ASSERT_TRUE(parts->keep({got->certificate_pem, key}).has_value());
  const auto stored = certificates::load_credential(it.config.data_dir + "/pki", "node");
  EXPECT_EQ(stored->key.id(), key.id());
  it.cluster.refuse(401, "this node was removed from the cluster");
  EXPECT_EQ(parts->ask(certificates::make_signing_request(key, "x").value()).error().code(),
            troupe::error_code::unauthenticated);
}

} // namespace
} // namespace troupe::actors::cluster
