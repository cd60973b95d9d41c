#include "policies/diagnostics/inspector/follow.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

using testing::Each;
using testing::ElementsAre;

std::vector<std::string> origins(const std::vector<noted_step>& steps) {
  std::vector<std::string> out(steps.size());
  for (std::size_t i = 0; i < steps.size(); ++i)
    out[i] = origin_of(steps, i);
  return out;
}

std::vector<noted_step> pod_start() {
  return {{{}, stage::reconciled, 7, "replicaset controller", "created for replicasets default/web", "controllers"},
          {{}, stage::created, 7, "apiserver", "system:kube-controller-manager", "api"},
          {{}, stage::committed, 7, "store", "", "store"},
          {{}, stage::told, 7, "watch cache", "", "api"},
          {{}, stage::scheduled, 0, "scheduler", "worker", "scheduler"},
          {{}, stage::written, 8, "apiserver", "binding for system:kube-scheduler", "api"},
          {{}, stage::bound, 8, "store", "worker", "store"},
          {{}, stage::seen, 8, "kubelet", "worker", "worker"},
          {{}, stage::ready, 0, "kubelet", "", "worker"},
          {{}, stage::written, 9, "apiserver", "status for system:node:worker", "api"},
          {{}, stage::removed, 10, "apiserver", "jane", "api"}};
}

TEST(hops, each_step_names_the_node_that_caused_it) {
  EXPECT_THAT(origins(pod_start()),
              ElementsAre("", "controllers", "api", "store", "api", "scheduler", "api", "api", "", "worker", ""));
}

TEST(hops, a_single_node_has_none) {
  auto steps = pod_start();
  for (auto& step : steps)
    step.node = "worker";
  EXPECT_THAT(origins(steps), Each(""));
}

TEST(hops, a_component_uses_its_own_api_server_or_any_of_the_others) {
  const std::vector<noted_step> steps{{{}, stage::told, 7, "watch cache", "", "b"},
                                      {{}, stage::told, 7, "watch cache", "", "a"},
                                      {{}, stage::scheduled, 0, "scheduler", "c", "a"},
                                      {{}, stage::seen, 8, "kubelet", "c", "c"}};
  EXPECT_THAT(origins(steps), ElementsAre("", "", "", "a,b"));
}

} // namespace
} // namespace troupe::policies::inspection
