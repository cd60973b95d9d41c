#include "policies/controller_manager/job/job_scale.hpp"
#include "tests/policies/controller_manager/job_builders.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

/// "-b +1 +2(1) wait 10s": pods to remove, pods to make with their index and its failures.
std::string scaling_text(const job_scaling& s) {
  std::string out;
  for (auto& pod : s.surplus) out += fmt::format("-{} ", pod->name());
  for (auto& o : s.orders) {
    out += o.index ? fmt::format("+{}", *o.index) : "+";
    if (o.failures) out += fmt::format("({})", o.failures->counted);
    out += ' ';
  }
  if (s.wait) out += fmt::format("wait {}s", std::chrono::duration_cast<std::chrono::seconds>(*s.wait).count());
  while (out.ends_with(' ')) out.pop_back();
  return out;
}

TEST(job_scale, keeps_as_many_pods_as_there_is_work) {
  constexpr std::string_view indexed = "'completionMode':'Indexed',";
  auto runs = [](std::string_view name, int index = -1) { return make_pod(name, "Running", {.index = index}); };
  auto going = [](int index = -1) { return make_pod("g", "Running", {.index = index, .deleting = true}); };
  struct {
    std::string_view name;
    std::string spec;
    std::string_view status;
    std::vector<api::object_ptr> pods;
    std::string_view steps;
  } cases[] = {
      {"as many as may run", "'parallelism':2,'completions':5", "", {}, "+ +"},
      {"no more than are missing", "'parallelism':3,'completions':5", "'succeeded':4", {}, "+"},
      {"one runs", "'parallelism':2,'completions':5", "", {runs("a")}, "+"},
      {"less parallelism", "'parallelism':1,'completions':5", "", {runs("a"), runs("b")}, "-a"},
      {"suspended", "'parallelism':2,'suspend':true", "", {runs("a")}, "-a"},
      {"a queue of work", "'parallelism':2", "", {runs("a")}, "+"},
      {"a queue that is empty", "'parallelism':3", "'succeeded':1", {runs("a"), runs("b")}, ""},
      {"one that goes fails and is replaced later", "'parallelism':1,'completions':1", "", {going()}, "wait 10s"},
      {"one that goes has to end", "'parallelism':1,'completions':1,'podReplacementPolicy':'Failed'", "",
       {going()}, ""},
      {"indexes", std::string(indexed) + "'parallelism':3,'completions':9", "'completedIndexes':'0,3','succeeded':2",
       {runs("a", 1)}, "+2 +4"},
      {"two of one index", std::string(indexed) + "'parallelism':3,'completions':3", "", {runs("a", 1), runs("b", 1)},
       "-a"},
      {"no index of the job", std::string(indexed) + "'parallelism':3,'completions':3", "", {runs("a", 3), runs("b")},
       "-b -a"},
      {"an index that ends is not made anew",
       std::string(indexed) + "'parallelism':2,'completions':2,'podReplacementPolicy':'Failed'", "", {going(0)}, "+1"},
  };
  for (auto& c : cases) {
    job_census census(make_job(c.spec, c.status), c.pods);
    job_failures failures;
    note_failures(failures, census);
    EXPECT_EQ(scaling_text(scale_job(census, failures, noon())), c.steps) << c.name;
  }
}

TEST(job_scale, indexes_with_own_limits_wait_for_themselves) {
  auto job = make_job("'completionMode':'Indexed','parallelism':9,'completions':4,'backoffLimitPerIndex':3");
  job_census census(job, {make_pod("a", "Failed", {.index = 0}), make_pod("b", "Failed", {.index = 1, .failures = 2}),
                          make_pod("c", "Running", {.index = 2})});
  EXPECT_EQ(scaling_text(scale_job(census, {}, noon())), "+3(0) wait 10s");
  EXPECT_EQ(scaling_text(scale_job(census, {}, noon() + 10s)), "+0(1) +3(0) wait 30s");
  EXPECT_EQ(scaling_text(scale_job(census, {}, noon() + 40s)), "+0(1) +1(3) +3(0)");
}

TEST(job_scale, a_burst_ends_somewhere) {
  job_census census(make_job("'completionMode':'Indexed','parallelism':100000,'completions':100000"), {});
  EXPECT_EQ(scale_job(census, {}, noon()).orders.size(), job_burst_max);
}

} // namespace

} // namespace troupe::policies::controllers
