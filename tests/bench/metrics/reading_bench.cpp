#include "actors/kubelet/meter.hpp"
#include "actors/runtime/embedded/usage.hpp"
#include "actors/runtime/pods.hpp"
#include <benchmark/benchmark.h>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <fmt/format.h>
#include <unistd.h>

/// What it takes a node with 100 pods of one container to know what they use: from the control groups of this machine,
/// which the benchmark makes and removes (it needs root), to the page. CPU time is that of the whole process.
namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

constexpr int pods_on_node = 100;

/// Groups without processes: their accounts are read like all others.
class groups_only final : public runtime::backend {
public:
  groups_only() {
    for (int i = 0; i < pods_on_node; ++i) {
      auto id = fmt::format("pod{}", i);
      runtime::sandbox_record s;
      s.status = {.id = id, .ready = true};
      s.status.config.name = s.status.config.uid = id, s.status.config.ns = "default";
      s.cgroup = top + "/" + id;
      runtime::container_record c;
      c.status = {.id = id + "-main", .sandbox = id, .state = runtime::container_state::running};
      c.status.config.name = "main", c.status.config.image = "web:1";
      c.cgroup = s.cgroup + "/main";
      for (auto& path : {s.cgroup, c.cgroup})
        if (auto made = groups.make(path, {}); !made) throw std::runtime_error(made.error().message());
      all.sandboxes.push_back(std::move(s));
      all.containers.push_back(std::move(c));
    }
  }
  ~groups_only() override { (void)groups.remove(runtime::owned_cgroup::root_of(instance)); }

  recovered recover() override { return all; }
  std::vector<runtime::condition> conditions() override { return {}; }
  error_or<> keep_ports(const runtime::sandbox_record&) override { return {}; }
  error_or<> update_qos(const policies::oci::limits_by_cgroup&) override { return {}; }
  error_or<> set_pod_cidr(const std::string&) override { return {}; }
  error_or<runtime::sandbox_record> make_sandbox(runtime::sandbox_record wanted) override { return wanted; }
  error_or<> stop_sandbox(const runtime::sandbox_record&) override { return {}; }
  error_or<> remove_sandbox(const runtime::sandbox_record&) override { return {}; }
  bool sandbox_lives(const runtime::sandbox_record&) override { return true; }
  error_or<> resize(const runtime::sandbox_record&, const policies::oci::resources&,
                    const std::vector<runtime::container_record>&) override {
    return {};
  }
  error_or<runtime::container_record> make_container(const runtime::sandbox_record&,
                                                     runtime::container_record wanted) override {
    return wanted;
  }
  error_or<runtime::container_record> start_container(const runtime::container_record& c) override { return c; }
  error_or<> signal(const runtime::container_record&, int) override { return {}; }
  runtime::container_record collect(const runtime::container_record& c) override { return c; }
  error_or<> remove_container(const runtime::container_record&) override { return {}; }
  error_or<> rotate_log(const runtime::container_record&, std::uint32_t) override { return {}; }
  std::vector<runtime::container_usage> stats(const std::vector<runtime::sandbox_record>& sandboxes,
                                              const std::vector<runtime::container_record>& containers,
                                              runtime::detail wanted) override {
    return runtime::usage_of(groups, *env, sandboxes, containers, wanted);
  }
  void exec(const runtime::container_record&, const std::vector<std::string>&, std::uint32_t,
            std::function<void(runtime::exec_result)>) override {}
  void watch(std::function<void(std::string)>) override {}

  environment_ptr env = environment::production();
  const std::string instance = fmt::format("bench{}", ::getpid());
  const std::string top = runtime::owned_cgroup::root_of(instance).path();
  runtime::cgroups groups;
  recovered all;
};

struct images_state {
  static inline const char* name = "no_images";
};
caf::behavior no_images(stateful<images_state>*) {
  return {[](stats_atom) { return runtime::disk_usage{}; }};
}

struct node {
  struct config : caf::actor_system_config {
    config() { set("scheduler.max-threads", 1); }
  } cfg;
  caf::actor_system system{cfg};
  std::shared_ptr<groups_only> machine = std::make_shared<groups_only>();
  runtime::pods_actor pods =
      system.spawn(runtime::pods, std::shared_ptr<runtime::backend>(machine), machine->env, 1U, machine->recover());
  caf::actor images = system.spawn(no_images);
  kubelet::meter_actor meter = system.spawn(
      kubelet::meter, machine->env,
      kubelet::meter_config{.node = "bench",
                            .runtime = {.pods = pods, .images = caf::actor_cast<runtime::image_actor>(images)},
                            .fresh = 0s});
  caf::scoped_actor asker{system};

  ~node() {
    for (auto& a : {caf::actor_cast<caf::actor>(pods), images, caf::actor_cast<caf::actor>(meter)})
      caf::anon_send_exit(a, caf::exit_reason::user_shutdown);
  }
};

/// Every 15 seconds, for rates.
void cpu_time(benchmark::State& state) {
  node n;
  for (auto _ : state)
    benchmark::DoNotOptimize(
        n.machine->stats(n.machine->all.sandboxes, n.machine->all.containers, runtime::detail::cpu));
}
BENCHMARK(cpu_time)->MeasureProcessCPUTime()->Unit(benchmark::kMillisecond);

/// For `kubectl top`, autoscalers and metrics-server.
void objects(benchmark::State& state) {
  node n;
  for (auto _ : state)
    n.asker->request(n.meter, 10s, stats_atom::value)
        .receive([](const std::string& text) { benchmark::DoNotOptimize(text.size()); },
                 [&](caf::error&) { state.SkipWithError("no answer"); });
}
BENCHMARK(objects)->MeasureProcessCPUTime()->Unit(benchmark::kMillisecond);

void page(benchmark::State& state, const std::string& path) {
  node n;
  for (auto _ : state)
    n.asker->request(n.meter, 10s, read_atom::value, path)
        .receive(
            [](std::uint32_t, const std::string&, const std::string& text) { benchmark::DoNotOptimize(text.size()); },
            [&](caf::error&) { state.SkipWithError("no answer"); });
}
BENCHMARK_CAPTURE(page, resource, "/metrics/resource")->MeasureProcessCPUTime()->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(page, cadvisor, "/metrics/cadvisor")->MeasureProcessCPUTime()->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(page, summary, "/stats/summary")->MeasureProcessCPUTime()->Unit(benchmark::kMillisecond);

} // namespace
} // namespace troupe::actors
