#include "policies/controller_manager/job/job.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/controller_manager/job/job_strays.hpp"

namespace troupe::actors::controller {

binding job() {
  // A new controller forgets how long to wait after failures whose pods are gone, as Kubernetes' does.
  auto memory = std::make_shared<controllers::job_memory>();
  return {.name = "job",
          .types = {controllers::jobs_type, pods},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                controllers::job_view all{view.of(controllers::jobs_type), view.of(pods)};
                if (type == pods) {
                  owners_of_change(c, "Job", all.jobs, add);
                  if (c.after && controllers::is_stray_pod(all, *c.after)) add(controllers::stray_pod_key(*c.after));
                  return;
                }
                own_key(c, add);
                if (c.after && !controllers::is_finished_job(*c.after)) return;
                auto& any = c.after ? c.after : c.before;
                for (auto& pod : all.pods.controlled_by(any->ns(), any->uid()))
                  if (controllers::is_tracked(*pod)) add(controllers::stray_pod_key(*pod));
              },
          .plan =
              [memory](const tables& view, const api::object_key& key, api::time_point now) {
                controllers::job_view all{view.of(controllers::jobs_type), view.of(pods)};
                if (controllers::is_stray_pod_key(key)) return controllers::plan_stray_pod(all, key, now);
                return controllers::plan_job(all, key, *memory, now);
              }};
}

} // namespace troupe::actors::controller
