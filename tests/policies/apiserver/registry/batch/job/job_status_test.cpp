#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(job_status, outcomes_are_consistent) {
  constexpr std::string_view running =
      R"({"metadata":{"name":"j","namespace":"n"},"spec":{},"status":{"active":1,"failed":2,
"startTime":"2026-01-01T00:00:00Z"}})";
  auto conditions = [](std::string_view list) { return change{"status.conditions", list}; };
  run_update_rules(
      "batch/v1", "Job", running,
      {{"one more failure", {{"status.failed", "3"}}, {}},
       {"one fewer", {{"status.failed", "1"}}, {"status.failed: Invalid value: 1: cannot decrease the failed counter"}},
       {"indexes of a Job without indexes",
        {{"status.completedIndexes", R"("1")"}, {"status.failedIndexes", R"("")"}},
        {"status.completedIndexes: Invalid value: ...", "status.failedIndexes: Invalid value: ..."}},
       {"an empty UID",
        {{"status.uncountedTerminatedPods", R"({"failed":[""]})"}},
        {"status.uncountedTerminatedPods.failed[0]: Invalid value: ..."}},
       {"more ready than active",
        {{"status.ready", "2"}},
        {"status.ready: Invalid value: 2: cannot set more ready pods than active"}},
       {"complete",
        {{"status.active", "0"},
         {"status.completionTime", R"("2026-01-01T00:01:00Z")"},
         conditions(R"([{"type":"SuccessCriteriaMet","status":"True"},{"type":"Complete","status":"True"}])")},
        {}},
       {"complete with pods",
        {{"status.completionTime", R"("2026-01-01T00:01:00Z")"},
         conditions(R"([{"type":"SuccessCriteriaMet","status":"True"},{"type":"Complete","status":"True"}])")},
        {"status.active: Invalid value: 1: active>0 is invalid for finished job"}},
       {"failed out of nothing",
        {{"status.active", "0"}, conditions(R"([{"type":"Failed","status":"True"}])")},
        {"status.conditions: Invalid value: cannot set Failed=True condition without the FailureTarget=true "
         "condition"}}},
      write::status);
}

TEST(job_status, only_a_job_that_goes_on_after_a_rest_starts_anew) {
  constexpr std::string_view job =
      R"({{"metadata":{{"name":"j","namespace":"n"}},"spec":{{"suspend":false}},"status":{{"startTime":"2026-01-01T00:00:00Z",
"conditions":[{{"type":"Suspended","status":"{}"}}]}}}})";
  const change later{"status.startTime", R"("2026-01-01T00:09:00Z")"};
  run_update_rules("batch/v1", "Job", fmt::format(job, "False"),
                   {{"running",
                     {later},
                     {R"(status.startTime: Invalid value: "2026-01-01T00:09:00Z": field is immutable for unsuspended )"
                      "job once set"}}},
                   write::status);
  run_update_rules("batch/v1", "Job", fmt::format(job, "True"), {{"rested", {later}, {}}}, write::status);
}

TEST(job_status, indexes_and_counters_of_an_indexed_job) {
  constexpr std::string_view indexed = R"({"metadata":{"name":"j","namespace":"n"},
"spec":{"completionMode":"Indexed","completions":5,"backoffLimitPerIndex":1},"status":{"failed":2}})";
  run_update_rules(
      "batch/v1", "Job", indexed,
      {{"valid", {{"status.completedIndexes", R"("0,2-4")"}, {"status.failedIndexes", R"("")"}}, {}},
       {"too large", {{"status.completedIndexes", R"("5")"}}, {"status.completedIndexes: Invalid value: ..."}},
       {"unordered", {{"status.failedIndexes", R"("2,1")"}}, {"status.failedIndexes: Invalid value: ..."}},
       {"fewer failures", {{"status.failed", "1"}}, {"status.failed: Invalid value: ..."}},
       {"a pod in both lists",
        {{"status.uncountedTerminatedPods", R"({"succeeded":["a"],"failed":["a"]})"}},
        {"status.uncountedTerminatedPods.failed[0]: Duplicate value: ..."}}},
      write::status);
}

TEST(job_status, an_index_has_one_result) {
  constexpr std::string_view job = R"({{"metadata":{{"name":"j","namespace":"n"}},
"spec":{{"completionMode":"Indexed","completions":9,"backoffLimitPerIndex":1}},
"status":{{"completedIndexes":"0,3-5","failedIndexes":"{}"}}}})";
  const change separate{"status.failedIndexes", R"("1-2,6")"}, overlapping{"status.failedIndexes", R"("1,5-7")"};
  run_update_rules("batch/v1", "Job", fmt::format(job, ""),
                   {{"separate", {separate}, {}},
                    {"overlapping", {overlapping}, {"status.failedIndexes: Invalid value: ..."}}},
                   write::status);
  run_update_rules("batch/v1", "Job", fmt::format(job, "5"), {{"stored", {overlapping}, {}}}, write::status);
}

TEST(job_status, only_an_elastic_job_can_lose_a_success) {
  constexpr std::string_view job = R"({{"metadata":{{"name":"j","namespace":"n"}},
"spec":{{"completionMode":"Indexed","completions":3,"parallelism":{}}},"status":{{"succeeded":2}}}})";
  const change fewer{"status.succeeded", "1"};
  run_update_rules("batch/v1", "Job", fmt::format(job, 3), {{"elastic", {fewer}, {}}}, write::status);
  run_update_rules("batch/v1", "Job", fmt::format(job, 2),
                   {{"fixed", {fewer}, {"status.succeeded: Invalid value: ..."}}}, write::status);
}

TEST(job_status, a_completion_time_before_the_start_is_rejected) {
  constexpr std::string_view job = R"({"metadata":{"name":"j","namespace":"n"},"spec":{},
"status":{"startTime":"2026-01-02T00:00:00Z",
"conditions":[{"type":"SuccessCriteriaMet","status":"True"},{"type":"Complete","status":"True"}]}})";
  const change equal{"status.completionTime", R"("2026-01-02T00:00:00Z")"};
  const change earlier{"status.completionTime", R"("2026-01-01T00:00:00Z")"};
  run_update_rules("batch/v1", "Job", job,
                   {{"equal", {equal}, {}}, {"earlier", {earlier}, {"status.completionTime: Invalid value: ..."}}},
                   write::status);
}

} // namespace troupe::policies::validation
