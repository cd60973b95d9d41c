#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "policies/controller_manager/deployment/deployment.hpp"
#include "policies/controller_manager/replica_set/replica_set.hpp"
#include "policies/controller_manager/stateful_set/stateful_set.hpp"
#include "policies/text/strings.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

/// A Deployment, a StatefulSet and a DaemonSet whose pods were created with another hash than today's.
struct template_hash_upgrade : testing::Test {
  const api::group_resource deployments{"apps", "deployments"}, replica_sets{"apps", "replicasets"},
      stateful_sets{"apps", "statefulsets"}, daemon_sets{"apps", "daemonsets"}, pods{"", "pods"}, nodes{"", "nodes"};
  const std::string pod_template = "{'metadata':{'labels':{'a':'b'}},'spec':{'containers':[{'name':'c','image':'i'}]}}";
  world w;
  daemon_backoff backoff;

  void SetUp() override {
    w.put(nodes, document("{'metadata':{'name':'node'}}"));
    // Each workload has its own namespace, because the selectors are equal.
    for (const auto& type : {deployments, stateful_sets, daemon_sets})
      w.put(type,
            document("{'metadata':{'name':'web','namespace':'" + type.resource +
                     "'},'spec':{'replicas':1,'selector':{'matchLabels':{'a':'b'}},'template':" + pod_template + "}}"));
    settle();
    // Earlier versions produced these hashes for the template.
    replace_hash(template_hash(document(pod_template), std::nullopt), "4h545rtksh");
    replace_hash(template_hash(document(pod_template), 0), "lcbhjq28hx");
  }

  void replace_hash(const std::string& from, const std::string& to) {
    for (const auto& type : {deployments, replica_sets, stateful_sets, revisions_type, pods})
      for (const auto& key : w.keys(type)) {
        const auto text = json::serialize(w.table(type).find(key)->body());
        w.remove(type, key);
        w.put(type, json::parse(troupe::text::replace_all(text, from, to)).as_object());
      }
  }

  void settle() {
    for (int i = 0; i < 10; ++i) {
      w.run(
          plan_deployment({w.table(deployments), w.table(replica_sets), w.table(pods)}, {"deployments", "web"}, w.now));
      for (const auto& key : w.keys(replica_sets))
        w.run(plan_replica_set({w.table(replica_sets), w.table(pods)}, key, w.now));
      w.run(plan_stateful_set({w.table(stateful_sets), w.table(pods), {}, w.table(revisions_type)},
                              {"statefulsets", "web"}, w.now));
      w.run(plan_daemon_set({w.table(daemon_sets), w.table(pods), w.table(nodes), w.table(revisions_type)},
                            {"daemonsets", "web"}, backoff, w.now));
      for (const auto& key : w.keys(pods))
        w.edit(pods, key, [](json::object& body) {
          body["status"] = document("{'phase':'Running','conditions':[{'type':'Ready','status':'True'}]}");
        });
    }
  }

  /// With `observed`, the generation stays the same, as it did in earlier releases.
  void set_empty_field(std::string_view name, bool observed = false) {
    for (const auto& type : {deployments, stateful_sets, daemon_sets}) {
      auto body = editable(*w.table(type).find({type.resource, "web"}));
      api::ensure_object(body, {"spec", "template", "spec", name});
      api::set_at(body, {"spec", "updateStrategy"},
                  document("{'type':'RollingUpdate','rollingUpdate':{'maxUnavailable':1}}"));
      if (!observed) api::set_at(body, {"metadata", "generation"}, api::int_at(body, {"metadata", "generation"}) + 1);
      w.put(type, std::move(body));
    }
    settle();
  }

  void set_in_spec(const api::group_resource& type, std::string_view name, const json::value& value) {
    w.edit(type, {type.resource, "web"}, [&](json::object& body) { api::set_at(body, {"spec", name}, value); });
    settle();
  }

  int pods_with(std::string_view field) {
    int count = 0;
    for (const auto& pod : w.table(pods))
      count += pod->spec().contains(field) ? 1 : 0;
    return count;
  }

  std::vector<std::string> uids(const api::group_resource& type) {
    std::vector<std::string> out;
    for (const auto& each : w.table(type))
      out.emplace_back(each->uid());
    return out;
  }
};

TEST_F(template_hash_upgrade, existing_revisions_are_found_by_their_template) {
  const auto before = std::tuple(uids(pods), uids(replica_sets), uids(revisions_type));
  ASSERT_EQ(w.table(pods).size(), 3u);
  settle();
  EXPECT_EQ(std::tuple(uids(pods), uids(replica_sets), uids(revisions_type)), before);
  EXPECT_TRUE(w.table(replica_sets).find({"deployments", "web-4h545rtksh"}));
}

TEST_F(template_hash_upgrade, recreating_a_deleted_revision_keeps_the_pods) {
  const auto before = uids(pods);
  for (const auto& type : {replica_sets, revisions_type})
    for (const auto& key : w.keys(type))
      w.remove(type, key);
  for (const auto& pod : w.table(pods).in_namespace("deployments"))
    w.edit(pods, pod->key(), [](json::object& body) { body["metadata"].as_object().erase("ownerReferences"); });
  settle();
  EXPECT_EQ(uids(pods), before);
  EXPECT_EQ(w.table(revisions_type).size(), 2u);
  EXPECT_EQ(w.table(replica_sets).size(), 1u);
}

TEST_F(template_hash_upgrade, a_new_empty_field_is_rolled_out) {
  set_empty_field("dnsConfig");
  EXPECT_EQ(pods_with("dnsConfig"), 3);
  EXPECT_EQ(w.table(replica_sets).size(), 2u);
  EXPECT_EQ(w.table(revisions_type).size(), 4u);
}

TEST_F(template_hash_upgrade, an_empty_field_that_is_added_during_a_pause_is_rolled_out_afterwards) {
  set_in_spec(deployments, "paused", true);
  set_empty_field("dnsConfig");
  EXPECT_EQ(pods_with("dnsConfig"), 2);
  set_in_spec(deployments, "paused", false);
  EXPECT_EQ(pods_with("dnsConfig"), 3);
}

TEST_F(template_hash_upgrade, an_empty_field_that_an_earlier_release_ignored_waits_for_the_next_template_change) {
  const auto before = std::tuple(uids(pods), uids(replica_sets), uids(revisions_type));
  set_empty_field("dnsConfig", true);
  for (const auto& type : {deployments, stateful_sets, daemon_sets})
    set_in_spec(type, "revisionHistoryLimit", 5);
  EXPECT_EQ(std::tuple(uids(pods), uids(replica_sets), uids(revisions_type)), before);
  EXPECT_EQ(std::ranges::count_if(w.events, [](auto& e) { return e.starts_with("Warning TemplateNotRolledOut"); }), 3);
  set_empty_field("securityContext");
  EXPECT_EQ(pods_with("dnsConfig"), 3);
}

/// An ignored field followed by an unobserved change leaves the same objects, so it cannot be treated differently.
TEST_F(template_hash_upgrade, an_empty_field_that_comes_with_a_change_of_replicas_is_rolled_out) {
  w.edit(deployments, {"deployments", "web"}, [](json::object& body) {
    api::ensure_object(body, {"spec", "template", "spec", "dnsConfig"});
    api::set_at(body, {"spec", "replicas"}, 2);
  });
  settle();
  EXPECT_EQ(pods_with("dnsConfig"), 2);
}

} // namespace

} // namespace troupe::policies::controllers
