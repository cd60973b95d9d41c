#include "policies/controller_manager/stateful_set/stateful_set.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

const api::group_resource stateful_sets{"apps", "statefulsets"}, all_pods{"", "pods"};
const api::object_key web{"n", "web"};

struct stateful_set : testing::Test {
  world w;

  void make(int replicas, std::string_view more = "") {
    auto body = document(
        "{'apiVersion':'apps/v1','kind':'StatefulSet','metadata':{'name':'web','namespace':'n'},'spec':{"
        "'serviceName':'peers','selector':{'matchLabels':{'a':'b'}},'podManagementPolicy':'OrderedReady',"
        "'updateStrategy':{'type':'RollingUpdate','rollingUpdate':{'partition':0}},'template':{'metadata':{'labels':"
        "{'a':'b'}},'spec':{'containers':[{'name':'c','image':'1'}]}}}}");
    auto& spec = body["spec"].as_object();
    spec["replicas"] = replicas;
    for (auto& member : document("{" + std::string(more) + "}")) spec[member.key()] = member.value();
    w.put(stateful_sets, std::move(body));
  }
  plan next() {
    return plan_stateful_set({w.table(stateful_sets), w.table(all_pods), w.table(claims_type), w.table(revisions_type)},
                             web, w.now);
  }
  void edit(std::string_view more) {
    w.edit(stateful_sets, web, [&](json::object& body) {
      for (auto& member : document("{" + std::string(more) + "}"))
        body["spec"].as_object()[member.key()] = member.value();
    });
  }
  void set_image(std::string_view image) {
    w.edit(stateful_sets, web, [&](json::object& body) {
      body["spec"].at("template").at("spec").at("containers").at(0).as_object()["image"] = image;
    });
  }
  void set_phase(std::string_view name, std::string_view phase) {
    w.edit(all_pods, {"n", std::string(name)}, [&](json::object& body) {
      body["status"] = json::object{{"phase", phase}};
      if (phase == "Running") set_condition(body["status"].as_object(), {"Ready", "True", "", ""}, w.now);
    });
  }
  void start_all() {
    for (auto& pod : w.keys(all_pods))
      if (api::string_at(w.table(all_pods).find(pod)->status(), {"phase"}) != "Running") set_phase(pod.name, "Running");
  }
  void mark_going(std::string_view name) {
    w.edit(all_pods, {"n", std::string(name)}, [](json::object& body) {
      body["metadata"].as_object()["deletionTimestamp"] = "2026-11-22T12:00:00Z";
    });
  }
  /// Plans until nothing is to be done; no pod changes by itself.
  void settle() {
    for (int i = 0; i < 50; ++i) {
      auto p = next();
      if (p.batches.empty()) return;
      w.run(p);
    }
    FAIL() << "there is no end";
  }
  /// The same with pods that start. Gives the steps about pods in order: "+web-0 -web-1".
  std::string run_all() {
    std::string out;
    for (int i = 0; i < 200; ++i) {
      auto p = next();
      if (p.batches.empty()) return out;
      for (auto& b : p.batches)
        for (auto& s : b)
          if (s.type == all_pods && s.what != action::update)
            out += fmt::format("{}{}{}", out.empty() ? "" : " ", s.what == action::create ? '+' : '-', s.key.name);
      w.run(p);
      start_all();
    }
    ADD_FAILURE() << "there is no end";
    return out;
  }
  std::string pods() {
    std::string out;
    for (auto& pod : w.table(all_pods))
      out += fmt::format("{}{}={}", out.empty() ? "" : " ", pod->name(),
                         api::string_at(pod->spec().at("containers").at(0), {"image"}));
    return out;
  }
  const json::object& status() { return w.table(stateful_sets).find(web)->status(); }
  bool is_owned(std::string_view name) {
    return w.table(all_pods).find({"n", std::string(name)})->controller_owner() != nullptr;
  }
  std::int64_t count(std::string_view field) { return api::int_at(status(), {field}); }
};

TEST_F(stateful_set, one_pod_begins_when_the_one_before_it_is_ready) {
  make(3);
  auto p = next();
  ASSERT_EQ(p.batches.size(), 1u) << "the revision comes first";
  EXPECT_EQ(p.batches[0][0].type, revisions_type);
  settle();
  EXPECT_EQ(pods(), "web-0=1");
  EXPECT_EQ(w.events,
            std::vector<std::string>{"Normal SuccessfulCreate Create Pod web-0 in StatefulSet web successful"});
  set_phase("web-0", "Pending");
  settle();
  EXPECT_EQ(pods(), "web-0=1");
  set_phase("web-0", "Running");
  EXPECT_EQ(run_all(), "+web-1 +web-2");
  EXPECT_EQ(count("readyReplicas"), 3);
  EXPECT_EQ(count("currentReplicas"), 3);
  EXPECT_EQ(count("availableReplicas"), 3);
  EXPECT_EQ(api::string_at(status(), {"currentRevision"}), api::string_at(status(), {"updateRevision"}));
}

TEST_F(stateful_set, parallel_pods_come_and_go_at_once) {
  make(4, "'podManagementPolicy':'Parallel','ordinals':{'start':3}");
  settle();
  EXPECT_EQ(pods(), "web-3=1 web-4=1 web-5=1 web-6=1");
  edit("'replicas':1");
  auto p = next();
  EXPECT_EQ(steps_of(p),
            "remove pods/web-6; remove pods/web-5, remove pods/web-4; update statefulsets.apps/web status");
}

TEST_F(stateful_set, a_burst_ends_somewhere) {
  make(2147483647, "'podManagementPolicy':'Parallel'");
  w.run(next());
  w.run(next());
  EXPECT_EQ(w.table(all_pods).size(), 500u);
  w.run(next());
  EXPECT_EQ(w.table(all_pods).size(), 1000u);
}

TEST_F(stateful_set, scales_down_from_the_end_one_by_one) {
  make(4);
  run_all();
  edit("'replicas':1");
  w.run(next());
  EXPECT_EQ(pods(), "web-0=1 web-1=1 web-2=1");
  mark_going("web-2");
  settle();
  EXPECT_EQ(pods(), "web-0=1 web-1=1 web-2=1") << "it is not gone yet";
  w.table(all_pods).erase({"n", "web-2"});
  EXPECT_EQ(run_all(), "-web-1");
  EXPECT_EQ(count("replicas"), 1);
}

TEST_F(stateful_set, only_the_first_broken_pod_goes_before_it_works) {
  make(4);
  run_all();
  set_phase("web-3", "Pending");
  set_phase("web-2", "Pending");
  edit("'replicas':1");
  settle();
  EXPECT_EQ(w.table(all_pods).size(), 4u);
  set_phase("web-2", "Running");
  EXPECT_EQ(run_all(), "-web-3 -web-2 -web-1");
}

TEST_F(stateful_set, does_not_scale_down_while_a_pod_that_stays_is_broken) {
  make(3);
  run_all();
  set_phase("web-0", "Pending");
  edit("'replicas':1");
  settle();
  EXPECT_EQ(w.table(all_pods).size(), 3u);
}

TEST_F(stateful_set, an_identity_never_runs_twice) {
  for (std::string_view policy : {"OrderedReady", "Parallel"}) {
    w = {};
    make(2, fmt::format("'podManagementPolicy':'{}'", policy));
    run_all();
    mark_going("web-0");
    settle();
    EXPECT_EQ(w.table(all_pods).size(), 2u) << policy;
    w.table(all_pods).erase({"n", "web-0"});
    EXPECT_EQ(run_all(), "+web-0") << policy;
  }
  w = {};
  w.put(all_pods, document("{'metadata':{'name':'web-0','namespace':'n','labels':{'a':'x'}},"
                           "'spec':{'containers':[{}]}}"));
  make(1);
  settle();
  EXPECT_EQ(w.table(all_pods).size(), 1u) << "a stranger has the name";
  w.table(all_pods).erase({"n", "web-0"});
  EXPECT_EQ(run_all(), "+web-0");
}

TEST_F(stateful_set, finished_pods_are_replaced) {
  make(3);
  run_all();
  for (std::string_view phase : {"Failed", "Succeeded"}) {
    set_phase("web-1", phase);
    EXPECT_EQ(run_all(), "-web-1 +web-1") << phase;
  }
  set_phase("web-1", "Failed");
  mark_going("web-1");
  settle();
  EXPECT_EQ(w.table(all_pods).size(), 3u) << "it goes already";
}

TEST_F(stateful_set, an_update_goes_from_the_last_pod_to_the_first) {
  for (std::string_view policy : {"OrderedReady", "Parallel"}) {
    w = {};
    make(3, fmt::format("'podManagementPolicy':'{}'", policy));
    run_all();
    auto before = std::string(api::string_at(status(), {"currentRevision"}));
    set_image("2");
    settle();
    EXPECT_EQ(pods(), "web-0=1 web-1=1 web-2=2") << policy << ": the next waits until this one is ready";
    EXPECT_EQ(count("updatedReplicas"), 1);
    EXPECT_EQ(count("currentReplicas"), 2);
    EXPECT_EQ(api::string_at(status(), {"currentRevision"}), before);
    start_all();
    EXPECT_EQ(run_all(), "-web-1 +web-1 -web-0 +web-0");
    EXPECT_EQ(pods(), "web-0=2 web-1=2 web-2=2");
    EXPECT_NE(api::string_at(status(), {"currentRevision"}), before);
    EXPECT_EQ(count("currentReplicas"), 3);
  }
}

TEST_F(stateful_set, pods_below_the_partition_stay_as_they_are) {
  make(4, "'ordinals':{'start':1}");
  run_all();
  edit("'updateStrategy':{'type':'RollingUpdate','rollingUpdate':{'partition':2}}");
  set_image("2");
  EXPECT_EQ(run_all(), "-web-4 +web-4 -web-3 +web-3");
  w.table(all_pods).erase({"n", "web-1"});
  EXPECT_EQ(run_all(), "+web-1");
  EXPECT_EQ(pods(), "web-1=1 web-2=1 web-3=2 web-4=2") << "and come back as they were";
  EXPECT_NE(api::string_at(status(), {"currentRevision"}), api::string_at(status(), {"updateRevision"}));
  edit("'updateStrategy':{'type':'RollingUpdate','rollingUpdate':{'partition':9}}");
  set_image("3");
  EXPECT_EQ(run_all(), "");
}

TEST_F(stateful_set, without_a_partition_pods_come_back_with_what_the_rollout_left_them) {
  make(3, "'updateStrategy':{'type':'RollingUpdate'}");
  run_all();
  set_image("2");
  settle();
  EXPECT_EQ(pods(), "web-0=1 web-1=1 web-2=2");
  w.table(all_pods).erase({"n", "web-0"});
  settle();
  EXPECT_EQ(pods(), "web-0=1 web-1=1 web-2=2");
  start_all();
  run_all();
  EXPECT_EQ(pods(), "web-0=2 web-1=2 web-2=2");
}

TEST_F(stateful_set, on_delete_waits_for_the_user) {
  make(2, "'updateStrategy':{'type':'OnDelete'}");
  run_all();
  set_image("2");
  EXPECT_EQ(run_all(), "");
  w.table(all_pods).erase({"n", "web-0"});
  EXPECT_EQ(run_all(), "+web-0");
  EXPECT_EQ(pods(), "web-0=2 web-1=1");
}

/// "Forced rollback" in Kubernetes' documentation: with OrderedReady the user must delete the broken pod.
TEST_F(stateful_set, a_broken_update_blocks_the_way_back_only_if_pods_are_ordered) {
  for (std::string_view policy : {"OrderedReady", "Parallel"}) {
    w = {};
    make(2, fmt::format("'podManagementPolicy':'{}'", policy));
    run_all();
    set_image("broken");
    settle();
    set_phase("web-1", "Pending");
    set_image("1");
    settle();
    bool ordered = policy == "OrderedReady";
    EXPECT_EQ(pods(), ordered ? "web-0=1 web-1=broken" : "web-0=1 web-1=1");
    if (ordered) w.table(all_pods).erase({"n", "web-1"});
    run_all();
    EXPECT_EQ(pods(), "web-0=1 web-1=1");
    EXPECT_EQ(w.table(revisions_type).size(), 2u) << "the old revision is used again";
  }
}

TEST_F(stateful_set, the_next_pod_waits_for_the_time_of_readiness) {
  make(2, "'minReadySeconds':30");
  settle();
  start_all();
  settle();
  EXPECT_EQ(pods(), "web-0=1");
  EXPECT_EQ(count("readyReplicas"), 1);
  EXPECT_EQ(count("availableReplicas"), 0);
  EXPECT_EQ(next().requeue_after, 30s);
  w.now += 30s;
  settle();
  EXPECT_EQ(pods(), "web-0=1 web-1=1");
}

TEST_F(stateful_set, claims_come_before_their_pod_and_outlive_it) {
  make(2, "'podManagementPolicy':'Parallel','volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{}}]");
  w.run(next());
  EXPECT_EQ(steps_of(next()), "create persistentvolumeclaims/data-web-0; create pods/web-0; "
                              "create persistentvolumeclaims/data-web-1; create pods/web-1; "
                              "update statefulsets.apps/web status");
  run_all();
  edit("'replicas':0");
  run_all();
  EXPECT_EQ(w.table(claims_type).size(), 2u);
  edit("'replicas':1");
  EXPECT_EQ(run_all(), "+web-0");
}

TEST_F(stateful_set, a_claim_that_shall_go_belongs_to_the_pod_before_it_goes) {
  make(2, "'volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{}}],"
          "'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'Retain','whenScaled':'Delete'}");
  run_all();
  auto uid = std::string(w.table(all_pods).find({"n", "web-1"})->uid());
  edit("'replicas':1");
  EXPECT_EQ(steps_of(next()), "update persistentvolumeclaims/data-web-1; remove pods/web-1; "
                              "update statefulsets.apps/web status");
  w.run(next());
  EXPECT_EQ(w.table(claims_type).controlled_by("n", uid).size(), 1u);
  edit("'replicas':2");
  EXPECT_EQ(run_all(), "") << "until the garbage collector has taken the claim";
  w.table(claims_type).erase({"n", "data-web-1"});
  EXPECT_EQ(run_all(), "+web-1");
}

TEST_F(stateful_set, a_pending_pod_gets_its_lost_claim) {
  make(1, "'volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{}}]");
  settle();
  set_phase("web-0", "Pending");
  w.table(claims_type).erase({"n", "data-web-0"});
  settle();
  EXPECT_EQ(w.table(claims_type).size(), 1u);
}

TEST_F(stateful_set, a_failure_does_not_hide_the_status) {
  make(3, "'podManagementPolicy':'Parallel'");
  w.run(next());
  w.failures[all_pods] = "quota exceeded";
  w.run(next());
  EXPECT_EQ(w.events, std::vector<std::string>{
                          "Warning FailedCreate Create Pod web-0 in StatefulSet web failed error: quota exceeded"});
  EXPECT_EQ(count("observedGeneration"), 1);
  EXPECT_NE(api::string_at(status(), {"updateRevision"}), "");
}

TEST_F(stateful_set, adopts_and_releases_by_name_and_selector) {
  make(2);
  run_all();
  w.edit(all_pods, {"n", "web-0"}, [](json::object& body) { body["metadata"].as_object().erase("ownerReferences"); });
  w.edit(all_pods, {"n", "web-1"}, [](json::object& body) { body["metadata"].at("labels").as_object()["a"] = "x"; });
  w.put(all_pods, document("{'metadata':{'name':'other-0','namespace':'n','labels':{'a':'b'}},"
                           "'spec':{'containers':[{}]}}"));
  EXPECT_EQ(steps_of(next()), "update pods/web-1, update pods/web-0");
  run_all();
  EXPECT_TRUE(is_owned("web-0"));
  EXPECT_FALSE(is_owned("web-1"));
  EXPECT_FALSE(is_owned("other-0"));
  EXPECT_EQ(count("replicas"), 1);
  auto references = w.table(all_pods).find({"n", "web-0"})->metadata().at("ownerReferences");
  w.edit(all_pods, {"n", "other-0"},
         [&](json::object& body) { body["metadata"].as_object()["ownerReferences"] = references; });
  settle();
  EXPECT_FALSE(is_owned("other-0")) << "no pod of the set has such a name";
}

TEST_F(stateful_set, that_goes_away_only_counts) {
  make(2);
  settle();
  w.edit(stateful_sets, web, [](json::object& body) { body["metadata"].as_object()["deletionTimestamp"] = "x"; });
  EXPECT_EQ(run_all(), "");
  EXPECT_EQ(count("replicas"), 1);
  w.table(stateful_sets).erase(web);
  EXPECT_TRUE(next().idle());
}

TEST_F(stateful_set, keeps_as_many_old_revisions_as_it_is_told) {
  make(1, "'revisionHistoryLimit':1");
  for (auto image : {"1", "2", "3", "4"}) {
    set_image(image);
    run_all();
  }
  EXPECT_EQ(w.table(revisions_type).size(), 2u);
}

TEST_F(stateful_set, a_parallel_update_waits_for_min_ready_seconds) {
  make(2, "'podManagementPolicy':'Parallel','minReadySeconds':10");
  run_all();
  w.now += 10s;
  set_image("2");
  EXPECT_EQ(run_all(), "-web-1 +web-1");
  w.now += 10s;
  EXPECT_EQ(run_all(), "-web-0 +web-0");
}

TEST_F(stateful_set, a_negative_history_limit_keeps_all_revisions) {
  make(1, "'revisionHistoryLimit':-1");
  run_all();
  set_image("2");
  run_all();
  EXPECT_EQ(w.table(revisions_type).size(), 2u);
}

TEST_F(stateful_set, max_unavailable_is_a_share_of_the_pods_from_the_partition_on) {
  for (std::string_view policy : {"OrderedReady", "Parallel"}) {
    w = {};
    make(6, fmt::format("'podManagementPolicy':'{}'", policy));
    run_all();
    edit("'updateStrategy':{'type':'RollingUpdate','rollingUpdate':{'partition':1,'maxUnavailable':'50%'}}");
    set_image("2");
    EXPECT_EQ(run_all(), "-web-5 -web-4 +web-4 +web-5 -web-3 -web-2 +web-2 +web-3 -web-1 +web-1") << policy;
  }
}

TEST_F(stateful_set, a_parallel_update_replaces_an_unavailable_pod_first) {
  make(3, "'podManagementPolicy':'Parallel','updateStrategy':{'type':'RollingUpdate'}");
  run_all();
  set_phase("web-0", "Pending");
  set_image("2");
  settle();
  EXPECT_EQ(pods(), "web-0=2 web-1=1 web-2=1");
}

TEST_F(stateful_set, recreate_never_runs_two_revisions) {
  make(3, "'updateStrategy':{'type':'Recreate'}");
  run_all();
  EXPECT_EQ(condition_reason(status(), "Progressing"), "");
  set_phase("web-0", "Pending");
  mark_going("web-2");
  set_image("2");
  settle();
  EXPECT_EQ(pods(), "web-2=1");
  EXPECT_EQ(condition_reason(status(), "Progressing"), "RecreateInProgress");
  w.table(all_pods).erase({"n", "web-2"});
  EXPECT_EQ(run_all(), "+web-0 +web-1 +web-2");
  EXPECT_EQ(pods(), "web-0=2 web-1=2 web-2=2");
  EXPECT_EQ(condition_reason(status(), "Progressing"), "RecreateComplete");
  EXPECT_EQ(std::ranges::count(w.events, "Normal RecreateStarted Deleting all pods for Recreate update"), 1);
  edit("'updateStrategy':{'type':'OnDelete'}");
  settle();
  EXPECT_EQ(condition_reason(status(), "Progressing"), "");
}

TEST_F(stateful_set, recreate_applies_the_retention_policy_to_removed_replicas) {
  make(2, "'updateStrategy':{'type':'Recreate'},'volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{}}],"
          "'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'Retain','whenScaled':'Delete'}");
  run_all();
  edit("'replicas':1");
  set_image("2");
  EXPECT_EQ(run_all(), "-web-0 -web-1 +web-0");
  EXPECT_FALSE(w.table(claims_type).find({"n", "data-web-0"})->controller_owner());
  EXPECT_TRUE(w.table(claims_type).find({"n", "data-web-1"})->controller_owner());
}

} // namespace

} // namespace troupe::policies::controllers
