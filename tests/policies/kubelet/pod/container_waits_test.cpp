#include "policies/framework/load/pod_delays.hpp"
#include "policies/kubelet/pod/container_waits.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

TEST(container_waits, follow_a_container_from_its_hook_to_its_readiness) {
  namespace steps = inspection::pod_steps;
  const auto probed = make_pod(R"({"initContainers": [{"name": "init"}, {"name": "side", "restartPolicy": "Always"}],
    "containers": [{"name": "app", "startupProbe": {"exec": {}}, "readinessProbe": {"exec": {}}}]})");
  pod_record record;
  const auto awaited = [&] {
    const auto waits = container_waits(*probed, record);
    return waits.empty() ? "" : waits.begin()->step;
  };
  const container_run running{.id = "1", .state = run_state::running};
  record.containers["side"].current = running;
  EXPECT_EQ(awaited(), "");
  record.containers["init"].current = running;
  EXPECT_EQ(awaited(), steps::init);
  record.containers.erase("init");
  auto& app = record.containers["app"] = {.current = running, .hooked = true};
  EXPECT_EQ(awaited(), steps::post_start);
  app.hooked = false;
  EXPECT_EQ(awaited(), steps::startup);
  app.started = true;
  EXPECT_EQ(awaited(), steps::readiness);
  record.ending = true;
  EXPECT_EQ(awaited(), "");
  record.ending = false;
  app.ready = true;
  EXPECT_EQ(awaited(), "");
}

} // namespace
} // namespace troupe::policies::node
