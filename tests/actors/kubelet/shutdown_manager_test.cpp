#include "tests/actors/kubelet/world.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

struct shutdown_manager_test : world {
  struct hold : machine_hold {
    explicit hold(bool* flag) : may(flag) {}
    void release() override { *may = true; }
    bool* may;
  };
  bool may_go_down = false;
  std::function<void(bool)> tell;

  shutdown_manager_test() {
    config.shutdown.graces = policies::node::shutdown_graces(30, 10);
    config.shutdown.hold = [this](std::function<void(bool)> told) {
      tell = std::move(told);
      return std::make_unique<hold>(&may_go_down);
    };
  }
  ~shutdown_manager_test() override { tell = nullptr; }
  std::vector<std::string> stops() const {
    std::vector<std::string> out;
    std::ranges::copy_if(rt.log, std::back_inserter(out), [](auto& line) { return line.starts_with("stop "); });
    return out;
  }
  std::string ready() const {
    for (auto& c : *api::array_at(cluster.objects.at("nodes/n1")->status(), {"conditions"}))
      if (api::string_at(c, {"type"}) == "Ready")
        return std::string(api::string_at(c, {"status"})) + " " + std::string(api::string_at(c, {"message"}));
    return "";
  }
};

TEST_F(shutdown_manager_test, pods_end_in_order_before_the_machine_does) {
  start();
  rt.stubborn = {"slow"};
  create_pod(R"({"containers":[{"name":"slow","image":"busybox"}],"terminationGracePeriodSeconds":3600})", "web");
  create_pod(R"({"priority":2000001000,"containers":[{"name":"dns","image":"busybox"}]})", "dns");
  advance(2s);
  tell(true);
  advance(1s);
  EXPECT_THAT(stops(), ElementsAre("stop slow 20")) << "not longer than the machine waits, and the important one later";
  EXPECT_EQ(ready(), "False node is shutting down");
  create_pod("{}", "late");
  advance(1s);
  EXPECT_EQ(phase("late"), "Failed");
  EXPECT_EQ(api::string_at(pod("late")->status(), {"reason"}), "NodeShutdown");
  EXPECT_FALSE(may_go_down);
  advance(19s);
  EXPECT_THAT(stops(), ElementsAre("stop slow 20", "stop dns 10"));
  advance(1s);
  EXPECT_TRUE(may_go_down) << "nobody waits for time that is not needed";
  EXPECT_EQ(phase("web"), "Failed");
  EXPECT_EQ(api::string_at(pod("dns")->status(), {"reason"}), "Terminated");
  EXPECT_EQ(api::string_at(pod("dns")->status(), {"message"}),
            "Pod was terminated in response to imminent node shutdown.");
  EXPECT_EQ(condition("DisruptionTarget", "dns"), "True");
}

TEST_F(shutdown_manager_test, the_machine_waits_for_no_api_server) {
  start();
  create_pod();
  advance(2s);
  cluster.fail_next = 1000;
  tell(true);
  advance(1s);
  EXPECT_FALSE(may_go_down);
  advance(2s);
  EXPECT_TRUE(may_go_down);
}

TEST_F(shutdown_manager_test, a_shutdown_that_is_called_off_leaves_a_node_that_takes_pods) {
  start();
  tell(true);
  advance(1s);
  EXPECT_TRUE(may_go_down) << "there are no pods";
  tell(false);
  advance(1s);
  EXPECT_EQ(ready(), "True kubelet is posting ready status");
  create_pod();
  advance(2s);
  EXPECT_EQ(phase(), "Running");
}

} // namespace
} // namespace troupe::actors::kubelet::testing
