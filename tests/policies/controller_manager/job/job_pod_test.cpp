#include "policies/controller_manager/job/job_pod.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view indexed_job =
  "{'metadata':{'name':'sum','namespace':'n','uid':'u'},'spec':{'template':{'metadata':{'labels':{'a':'b'},"
  "'finalizers':['own']},'spec':{'initContainers':[{'name':'i','env':[{'name':'JOB_COMPLETION_INDEX','value':'x'}]}],"
  "'containers':[{'name':'c','env':[{'name':'A','value':'1'}]}]}}}}";

TEST(job_pod, knows_its_index) {
  auto body = job_pod(*object(indexed_job), {7, index_failures{2, 1}});
  auto pod = api::object::make(body);
  EXPECT_EQ(api::string_at(body, {"metadata", "generateName"}), "sum-7-");
  EXPECT_EQ(api::string_at(body, {"spec", "hostname"}), "sum-7");
  EXPECT_EQ(api::string_at(pod->labels(), {completion_index_key}), "7");
  EXPECT_EQ(completion_index(*pod), 7);
  EXPECT_EQ(index_failures_of(*pod).counted, 2);
  EXPECT_EQ(index_failures_of(*pod).ignored, 1);
  EXPECT_TRUE(is_tracked(*pod));
  EXPECT_EQ(json::serialize(body["spec"].at("containers").at(0).at("env")),
            R"([{"name":"A","value":"1"},{"name":"JOB_COMPLETION_INDEX","valueFrom":{"fieldRef":{"fieldPath":)"
            R"("metadata.labels['batch.kubernetes.io/job-completion-index']"}}}])");
  EXPECT_EQ(body["spec"].at("initContainers").at(0).at("env").as_array().size(), 1u) << "the user's own value stays";
  end_tracking(body);
  EXPECT_EQ(json::serialize(body["metadata"].at("finalizers")), R"(["own"])");
}

TEST(job_pod, of_a_job_without_indexes_is_like_any_other) {
  auto pod = api::object::make(job_pod(*object(indexed_job), {}));
  EXPECT_EQ(api::string_at(pod->metadata(), {"generateName"}), "sum-");
  EXPECT_FALSE(completion_index(*pod));
  EXPECT_FALSE(pod->spec().contains("hostname"));
  EXPECT_TRUE(is_tracked(*pod));
}

TEST(job_pod, of_a_long_name_keeps_its_index) {
  auto name = std::string(61, 'x');
  auto job = object(fmt::format("{{'metadata':{{'name':'{}','namespace':'n'}}}}", name));
  auto prefix = std::string(api::string_at(job_pod(*job, {12, std::nullopt}), {"metadata", "generateName"}));
  EXPECT_EQ(prefix, std::string(54, 'x') + "-12-");
}

TEST(job_pod, index_of_nonsense_is_none) {
  for (auto text : {"", "-1", "x", "1x", "99999999999"}) {
    auto pod = object(fmt::format("{{'metadata':{{'annotations':{{'{}':'{}'}}}}}}", completion_index_key, text));
    EXPECT_FALSE(completion_index(*pod)) << text;
  }
}

TEST(job_pod, ended_when_its_last_container_did) {
  struct {
    std::string_view name, pod, end;
  } cases[] = {
      {"containers",
       "{'status':{'containerStatuses':[{'state':{'terminated':{'finishedAt':'2026-11-22T11:00:00Z'}}},"
       "{'state':{'terminated':{'finishedAt':'2026-11-22T11:00:09Z'}}}]}}", "2026-11-22T11:00:09Z"},
      {"one that runs on",
       "{'status':{'containerStatuses':[{'state':{'running':{}}}],'conditions':[{'type':'Ready','status':'False',"
       "'lastTransitionTime':'2026-11-22T11:01:00Z'}]}}", "2026-11-22T11:01:00Z"},
      {"deleted",
       "{'metadata':{'deletionTimestamp':'2026-11-22T11:02:30Z','deletionGracePeriodSeconds':30}}",
       "2026-11-22T11:02:00Z"},
      {"nothing known", "{'metadata':{'creationTimestamp':'2026-11-22T10:00:00Z'}}", "2026-11-22T10:00:00Z"},
  };
  for (auto& c : cases) EXPECT_EQ(api::format_time(end_of(*object(c.pod))), c.end) << c.name;
}

} // namespace

} // namespace troupe::policies::controllers
