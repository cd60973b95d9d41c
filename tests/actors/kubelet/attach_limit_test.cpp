#include "actors/framework/base/error.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "policies/kubelet/volumes/node_drivers.hpp"
#include "tests/actors/kubelet/world.hpp"

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

volume_plugin_actor::behavior_type failing_plugin(stateful<hollow_volumes_state, volume_plugin_actor::base>*, errc code,
                                                  const std::string& error) {
  return {
      [code, error](prepare_atom, const shared<volume_use>&) -> caf::result<void> { return make_error(code, error); },
      [](publish_atom, const shared<volume_use>&) { return std::string(); },
      [](unpublish_atom, const std::string&) {},
      [](grow_atom, const shared<volume_use>&) {},
  };
}

struct attach_limit : world {
  void create_pod_whose_volume_fails(errc code, std::string_view error) {
    config.directories = sys.spawn(hollow_volumes, std::make_shared<std::set<std::string>>());
    config.drivers = sys.spawn(failing_plugin, code, std::string(error));
    actors.push_back(caf::actor_cast<caf::actor>(config.directories));
    actors.push_back(caf::actor_cast<caf::actor>(config.drivers));
    start();
    create_pod_with_mounts(R"({"volumes":[{"name":"v","csi":{"driver":"d"}}]})");
  }
};

TEST_F(attach_limit, a_pod_fails_if_its_node_stays_full) {
  create_pod_whose_volume_fails(errc::attach_limit, policies::volumes::attach_limit_error);
  advance(110s);
  EXPECT_EQ(phase(), "Pending");
  advance(40s);
  EXPECT_EQ(phase(), "Failed");
  EXPECT_EQ(api::string_at(pod()->status(), {"reason"}), "VolumeAttachmentLimitExceeded");
}

TEST_F(attach_limit, a_pod_keeps_waiting_after_other_errors) {
  create_pod_whose_volume_fails(errc::runtime_failed, "failed to attach the volume: no slot");
  advance(150s);
  EXPECT_EQ(phase(), "Pending");
}

} // namespace
} // namespace troupe::actors::kubelet::testing
