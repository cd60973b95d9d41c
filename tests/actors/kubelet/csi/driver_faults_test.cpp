#include "tests/actors/kubelet/csi/world.hpp"

namespace troupe::actors::csi {
namespace {

/// The call, the fault, and whether the pod is deleted during the fault.
using fault_case = std::tuple<std::string, std::string, bool>;

struct csi_faults : csi_world, ::testing::WithParamInterface<fault_case> {
  const std::string verb = std::get<0>(GetParam()), fault = std::get<1>(GetParam());
  const support::csi_driver healthy{
      {.name = "healthy.csi", .home = home + "/healthy", .registry = home + "/plugins_registry", .mounts = false}};
  bool injected = false, restarted = false, deleted = false;
  std::map<std::string, int> received;

  void SetUp() override {
    describe_driver(R"({"attachRequired":false})");
    cluster.put("csidrivers", {{"metadata", {{"name", "healthy.csi"}}}, {"spec", {{"attachRequired", false}}}});
    cluster.put("persistentvolumes", use("p")->what.volume->body());
    cluster.put("persistentvolumeclaims", api::json::parse(R"({"metadata":{"name":"c","namespace":"default"},
      "status":{"conditions":[{"type":"FileSystemResizePending","status":"True"}]}})")
                                              .as_object());
    on_call = [this](const std::string& called) { return ++received[called] == 1 && called == verb ? inject() : 0; };
    end();
    begin();
  }

  /// The call does not return until this function does.
  int inject() {
    injected = true;
    deleted = std::get<2>(GetParam());
    for (int second = 0; second < (fault == "hangs" ? 120 : 2); ++second) {
      if (deleted) actors::notify(plugin, kubelet::unpublish_atom::value, home + "/pods/p");
      advance(1);
    }
    const auto other = use_of(home, "other", R"({"csi":{"driver":"healthy.csi","volumeHandle":"vol-2"}})");
    EXPECT_EQ(prepare(other), "");
    EXPECT_TRUE(publish(other).starts_with(home));
    EXPECT_EQ(release("other"), "");
    constexpr int deadline_exceeded = 4, internal = 13, unavailable = 14;
    return fault == "hangs" ? deadline_exceeded : fault == "fails" ? internal : unavailable;
  }

  /// Repeats a step as a pod does.
  bool eventually(const std::function<bool()>& step) {
    for (int attempt = 0; attempt < 5; ++attempt) {
      if (injected && fault == "restarts" && !std::exchange(restarted, true)) {
        driver.reset();
        advance(2);
        begin_driver();
      }
      if (step()) return true;
      advance(2);
    }
    return false;
  }
};

TEST_P(csi_faults, other_pods_are_unaffected_and_the_pod_recovers) {
  EXPECT_TRUE(eventually([&] { return driver->registered() == "yes"; }));
  EXPECT_TRUE(
      eventually([&] { return deleted || (prepare(use("p")).empty() && publish(use("p")).starts_with(home)); }));
  EXPECT_TRUE(eventually([&] { return deleted || ask(1, kubelet::grow_atom::value, use("p")).empty(); }));
  EXPECT_TRUE(eventually([&] { return release("p").empty(); }));
  EXPECT_TRUE(injected);
  EXPECT_TRUE(held_by(home + "/pods/p").empty());
  EXPECT_TRUE(held_here(home).empty());
  EXPECT_LE(received["unpublish"], 2) << "the requests of a deleted pod must not pile up";
  for (const std::string mount : {"stage", "publish"}) {
    const bool was_rejected = deleted && fault == "fails" && verb == mount;
    EXPECT_EQ(received["un" + mount] > 0, received[mount] > 0 && !was_rejected) << mount;
  }
}

std::string fault_case_name(const ::testing::TestParamInfo<fault_case>& info) {
  const auto& [verb, fault, deleted] = info.param;
  return verb + "_" + fault + (deleted ? "_during_deletion" : "");
}

using ::testing::Values;
INSTANTIATE_TEST_SUITE_P(registration, csi_faults,
                         ::testing::Combine(Values("plugin_info", "node_info", "capabilities", "notify"),
                                            Values("hangs", "fails", "restarts"), Values(false)),
                         fault_case_name);
INSTANTIATE_TEST_SUITE_P(volume, csi_faults,
                         ::testing::Combine(Values("stage", "publish", "expand", "unpublish", "unstage"),
                                            Values("hangs", "fails", "restarts"), ::testing::Bool()),
                         fault_case_name);

} // namespace
} // namespace troupe::actors::csi
