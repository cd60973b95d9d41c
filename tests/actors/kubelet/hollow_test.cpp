#include "actors/framework/base/probe.hpp"
#include "actors/runtime/hollow/hollow.hpp"
#include "tests/actors/kubelet/world.hpp"
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

/// The kubelet on the hollow maker, as `troupe up --hollow-nodes` uses it: no disk, no sources, no events.
struct hollow_node : world {
  runtime::handles hollow = runtime::spawn_hollow(sys, env, {.node = "n1", .pod_cidr = "10.244.0.0/16"});
  hollow_node() {
    config.runtime = hollow;
    config.disk = nullptr;
    config.sources = nullptr;
    config.recorder = nullptr;
    config.prober = spawn_hollow_prober(sys);
    for (auto a : {caf::actor_cast<caf::actor>(hollow.pods), caf::actor_cast<caf::actor>(hollow.images),
                   caf::actor_cast<caf::actor>(hollow.sessions), caf::actor_cast<caf::actor>(config.prober)})
      actors.push_back(a);
  }
};

TEST_F(hollow_node, pods_become_ready_with_one_write_each_and_no_other_call) {
  start();
  auto before = cluster.calls.size();
  for (int i = 0; i < 50; ++i)
    create_pod("{}", fmt::format("p{}", i));
  advance(2s);
  for (int i = 0; i < 50; ++i)
    EXPECT_EQ(condition("Ready", fmt::format("p{}", i)), "True");
  EXPECT_EQ(cluster.calls.size() - before, 50u);
}

TEST_F(hollow_node, pods_with_volumes_and_environment_run_without_their_objects) {
  start();
  create_pod(
      R"({"volumes":[{"name":"v","configMap":{"name":"none"}}],"containers":[{"name":"app","image":"i",
      "env":[{"name":"A","valueFrom":{"secretKeyRef":{"name":"none","key":"k"}}}],
    "volumeMounts":[{"name":"v","mountPath":"/v"}]}]})");
  advance(1s);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(hollow_node, deleted_pods_leave_the_api) {
  start();
  create_pod();
  advance(1s);
  delete_pod("web", 30);
  advance(1s);
  EXPECT_EQ(phase(), "gone");
}

TEST_F(hollow_node, the_end_of_the_kubelet_ends_all_that_it_spawned_though_timers_are_under_way) {
  create_pod();
  start();
  advance(1s);
  ASSERT_EQ(phase(), "Running");
  kill_agent();
  for (auto& row : probe_table::instance().rows())
    EXPECT_TRUE(row.name != "pod" && row.name != "image_puller") << row.name << " lives on";
}

struct asking_node : hollow_node {
  /// "200 application/json {…}".
  std::string page(const std::string& target) {
    std::string out;
    caf::scoped_actor self{sys};
    self->send(caf::actor_cast<caf::actor>(agent), read_atom::value, target);
    run();
    self->receive([&](std::uint32_t code, const std::string& type,
                      const std::string& text) { out = fmt::format("{} {} {}", code, type, text); },
                  caf::after(0ms) >> [] {});
    return out;
  }
};

TEST_F(asking_node, tells_what_its_pods_use) {
  start();
  create_pod(R"({"containers":[{"name":"app","image":"i","resources":{"requests":{"cpu":"1"}},
    "readinessProbe":{"tcpSocket":{"port":80}}}]})");
  advance(12s);
  ASSERT_EQ(phase(), "Running");
  caf::scoped_actor self{sys};
  self->send(caf::actor_cast<caf::actor>(agent), stats_atom::value);
  run();
  std::string text;
  self->receive([&](const std::string& told) { text = told; }, caf::after(0ms) >> [] {});
  auto told = api::json::parse(text).as_object();
  EXPECT_EQ(api::string_at(told, {"node", "usage", "cpu"}), "500m") << "a hollow pod uses half of what it requests";
  auto& container = api::array_at(api::array_at(told, {"pods"})->at(0), {"containers"})->at(0);
  EXPECT_EQ(api::string_at(container, {"usage", "cpu"}), "500m");
}

TEST_F(asking_node, has_the_pages_of_a_kubelet) {
  start();
  create_pod(R"({"containers":[{"name":"app","image":"i","readinessProbe":{"tcpSocket":{"port":80}}}]})");
  advance(12s);
  auto has = [&](const std::string& target, const std::string& part) {
    auto got = page(target);
    EXPECT_NE(got.find(part), std::string::npos) << target << ": " << got;
  };
  has("/healthz", "200 text/plain; charset=utf-8 ok");
  has("/pods/", R"("kind":"PodList")");
  has("/stats/summary?only_cpu_and_memory=true", R"("podRef":{"name":"web")");
  has("/metrics/resource", "container_cpu_usage_seconds_total{container=\"app\",");
  has("/metrics/cadvisor", "container_memory_working_set_bytes{container=\"app\",");
  has("/metrics/slis", R"(kubernetes_healthcheck{name="syncloop",type="healthz"} 1)");
  has("/metrics", R"(rest_client_requests_total{code="200",host="kubernetes",method="PATCH"})");
  has("/metrics/probes", "probe_type=\"Readiness\",result=\"successful\"}");
  has("/metrics", "kubelet_running_pods 1\n");
  has("/configz", R"("kind":"KubeletConfiguration")");
  has("/nothing", "404 ");
}

} // namespace
} // namespace troupe::actors::kubelet::testing
