#pragma once
#include "policies/controller_manager/job/job_pod.hpp"
#include "world.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

/// The Job n/sum; `spec` and `status` are members in the form of `document`.
inline api::object_ptr make_job(std::string_view spec, std::string_view status = "") {
  return object(fmt::format("{{'metadata':{{'name':'sum','namespace':'n','uid':'job'}},'spec':{{{}}},'status':{{{}}}}}",
                            spec, status));
}

struct pod_traits {
  int index = -1;
  int seconds = 0;        ///< after noon, when it ended
  int exit_code = 0;
  int failures = 0;       ///< of its index, before it
  int restarts = 0;
  bool tracked = true;
  bool deleting = false;
};

/// A pod of that Job; its uid is its name.
inline api::object_ptr make_pod(std::string_view name, std::string_view phase, const pod_traits& t = {}) {
  auto end = api::format_time(noon() + std::chrono::seconds(t.seconds));
  json::object state;
  if (phase == "Succeeded" || phase == "Failed")
    state["terminated"] = json::object{{"exitCode", t.exit_code}, {"finishedAt", end}};
  json::object metadata{{"name", name}, {"namespace", "n"}, {"uid", name}, {"creationTimestamp", end}};
  if (t.deleting) metadata["deletionTimestamp"] = end;
  if (t.index >= 0)
    metadata["annotations"] = json::object{{completion_index_key, std::to_string(t.index)},
                                           {index_failures_key, std::to_string(t.failures)}};
  json::array containers;
  containers.push_back(json::object{{"name", "c"}, {"restartCount", t.restarts}, {"state", std::move(state)}});
  json::object body{{"metadata", std::move(metadata)},
                    {"status", json::object{{"phase", phase}, {"containerStatuses", std::move(containers)}}}};
  if (t.tracked) begin_tracking(body);
  return api::object::make(std::move(body));
}

} // namespace troupe::policies::controllers
