#include "actors/kubelet/disk.hpp"
#include "actors/kubelet/meter.hpp"
#include "actors/runtime/hollow/hollow.hpp"
#include "policies/api/json.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

/// A node whose wall clock somebody sets while one container uses a quarter of a core.
struct meter_test : actor_fixture {
  api::duration wrong{}; ///< how far its wall clock is from the right one
  environment_ptr host = std::make_shared<environment>(
      environment::config{.seed = 1, .wall_clock = [this] { return env->now() + wrong; }, .threads = false});
  runtime::handles hollow = runtime::spawn_hollow(sys, host, {.node = "n"});
  meter_actor subject;

  void SetUp() override {
    for (const auto& a : {caf::actor_cast<caf::actor>(hollow.pods), caf::actor_cast<caf::actor>(hollow.images),
                          caf::actor_cast<caf::actor>(hollow.sessions)})
      own(a);
    subject = own(sys.spawn(meter, host, meter_config{.node = "n", .runtime = hollow, .interval = 15s}));
    run();
  }
  void TearDown() override {
    subject = nullptr;
    hollow = {};
  }
  void start_container() {
    runtime::sandbox_config pod;
    pod.name = "web", pod.ns = "d", pod.uid = "u";
    pod.annotations["troupe.dev/hollow-usage"] = "250m,64Mi";
    auto sandbox = ask<shared<runtime::sandbox_status>>(hollow.pods, run_atom::value, share(std::move(pod)));
    ASSERT_TRUE(sandbox);
    runtime::container_config c;
    c.name = "main";
    auto id = ask<runtime::container_id>(hollow.pods, runtime::create_atom::value,
                                         runtime::sandbox_id{sandbox.value()->id}, share(std::move(c)));
    ASSERT_TRUE(id);
    caf::anon_send(caf::actor_cast<caf::actor>(hollow.pods), start_atom::value, id.value());
    run();
  }
  /// CPU of the only pod; "none" while there are no figures.
  std::string used() {
    auto text = ask<std::string>(subject, stats_atom::value);
    if (!text) return "no answer";
    auto all = api::json::parse(*text).as_object();
    auto* pods = api::array_at(all, {"pods"});
    if (pods->empty()) return "none";
    return std::string(api::string_at(api::array_at(pods->at(0), {"containers"})->at(0), {"usage", "cpu"}));
  }
};

TEST_F(meter_test, measures_from_the_start_of_a_container) {
  start_container();
  pass(1s);
  EXPECT_EQ(used(), "none");
  pass(2s);
  EXPECT_EQ(used(), "250m");
}

TEST_F(meter_test, a_clock_that_is_set_changes_no_figure) {
  start_container();
  pass(40s);
  for (auto jump : {-7s, 60s, -3600s, 5s}) {
    wrong += jump;
    for (int i = 0; i < 20; ++i) {
      EXPECT_EQ(used(), "250m") << "after a jump of " << jump.count() << " s, and " << i << " more";
      pass(1s);
    }
  }
}

TEST_F(meter_test, a_clock_that_was_wrong_at_the_start_of_a_container_changes_no_figure) {
  wrong = 10s;
  start_container();
  wrong = 0s;
  pass(20s);
  EXPECT_EQ(used(), "250m") << "its status says that it began in ten seconds";
}

TEST_F(meter_test, looks_how_full_the_volumes_of_claims_are) {
  using namespace std::string_literals;
  auto files = own(sys.spawn(disk, host, std::string(), std::string()));
  subject = own(sys.spawn(meter, host, meter_config{.node = "n", .runtime = hollow, .disk = files}));
  actors::notify(subject, add_volume_atom::value, "u"s, "data"s, "shelf"s, "/"s);
  actors::notify(subject, add_volume_atom::value, "u"s, "lost"s, "gone"s, "/no/such/place"s);
  start_container();
  const auto read_page = [&] {
    std::string out = "no response";
    self->send(caf::actor_cast<caf::actor>(subject), read_atom::value, "/metrics"s);
    run();
    self->receive([&](std::uint32_t, const std::string&, const std::string& page) { out = page; },
                  caf::after(0ms) >> [] {});
    return out;
  };
  const auto text = read_page();
  EXPECT_NE(text.find("kubelet_volume_stats_capacity_bytes{namespace=\"d\",persistentvolumeclaim=\"shelf\"} "),
            std::string::npos)
      << text;
  EXPECT_EQ(text.find("gone"), std::string::npos);
  actors::notify(subject, remove_volume_atom::value, "u"s, "data"s);
  actors::notify(subject, remove_volume_atom::value, "u"s, "lost"s);
  EXPECT_EQ(read_page(), "");
}

} // namespace
} // namespace troupe::actors::kubelet::testing
