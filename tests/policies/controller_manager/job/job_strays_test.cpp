#include "policies/controller_manager/job/job.hpp"
#include "tests/policies/controller_manager/job_builders.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

const api::group_resource stray_jobs{"batch", "jobs"}, stray_pods{"", "pods"};

TEST(job_strays, are_pods_that_nobody_will_count) {
  struct {
    std::string_view name, owner, job;
    bool stray;
  } cases[] = {
      {"of nobody", "", "", true},
      {"of a running job", "'kind':'Job','apiVersion':'batch/v1','name':'sum','uid':'job'", "'status':{}", false},
      {"of a job that is gone", "'kind':'Job','apiVersion':'batch/v1','name':'sum','uid':'job'", "", true},
      {"of an older one of that name", "'kind':'Job','apiVersion':'batch/v1','name':'sum','uid':'old'", "'status':{}",
       true},
      {"of a finished job", "'kind':'Job','apiVersion':'batch/v1','name':'sum','uid':'job'",
       "'status':{'conditions':[{'type':'Complete','status':'True'}]}", true},
      {"of a finished job of somebody else", "'kind':'Job','apiVersion':'batch/v1','name':'sum','uid':'job'",
       "'spec':{'managedBy':'a.b/c'},'status':{'conditions':[{'type':'Complete','status':'True'}]}", false},
      {"of something else", "'kind':'Job','apiVersion':'other/v1','name':'sum','uid':'x'", "", false},
  };
  for (auto& c : cases) {
    world w;
    if (!c.job.empty())
      w.put(stray_jobs, document(fmt::format("{{'metadata':{{'name':'sum','namespace':'n','uid':'job'}},{}}}", c.job)));
    auto owners = c.owner.empty() ? "" : fmt::format(",'ownerReferences':[{{'controller':true,{}}}]", c.owner);
    auto pod = w.put(stray_pods, document(fmt::format("{{'metadata':{{'name':'p','namespace':'n','finalizers':["
                                                      "'batch.kubernetes.io/job-tracking']{}}}}}", owners)));
    job_view all{w.table(stray_jobs), w.table(stray_pods)};
    EXPECT_EQ(is_stray_pod(all, *pod), c.stray) << c.name;
    auto key = stray_pod_key(*pod);
    EXPECT_TRUE(is_stray_pod_key(key));
    auto early = plan_stray_pod(all, key, noon() + 1s);
    EXPECT_TRUE(early.batches.empty()) << "its job may become known";
    EXPECT_EQ(early.requeue_after.has_value(), c.stray);
    w.run(plan_stray_pod(all, key, noon() + 5s));
    EXPECT_EQ(is_tracked(*w.table(stray_pods).find(pod->key())), !c.stray) << c.name;
  }
  EXPECT_FALSE(is_stray_pod_key({"n", "pod"}));
}

} // namespace

} // namespace troupe::policies::controllers
