#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// The workloads `identities`, `jobs`, `bursts`, `guards` and `strangers`, and the order in which workloads start.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;

namespace {

const apiserver::resource_path pods{"", "v1", "pods"}, replica_sets{"apps", "v1", "replicasets"},
  stateful_sets{"apps", "v1", "statefulsets"}, jobs{"batch", "v1", "jobs"};

constexpr std::uint64_t deletion_delay_ms = 500, release_delay_ms = 3'000;

void repeat(run_context& run, policies::chaos::periodic_load load, const std::function<void()>& action) {
  if (load.every_ms == 0) return;
  // With a mean of 1 ms, the delay would always be 0 and time would not advance.
  run.after_about(std::max<std::uint64_t>(load.every_ms, 2), [=, &run] {
    action();
    repeat(run, load, action);
  });
}

/// Another image, another size, or the death of one pod, which comes back as itself.
void change_set(run_context& run, std::uint32_t number) {
  auto& load = run.load().identities;
  auto name = fmt::format("db-{}", number);
  if (auto what = run.chance().below(4); what == 0) {
    run.patch_spec(stateful_sets, name, container_patch(main_container(fmt::format("db:{}", run.next_token()))));
  } else if (what == 1) {
    run.patch_spec(stateful_sets, name, {{"replicas", run.chance().below(load.replicas * 2 + 1)}});
  } else {
    auto pod = fmt::format("{}-{}", name, run.chance().below(load.replicas));
    if (load.claims > 0 && what == 2)
      run.delete_object({"", "v1", "persistentvolumeclaims"}, {"default", "data0-" + pod});
    run.delete_object(pods, {"default", pod});
  }
  run.after_about(load.every_ms, [&run, number] { change_set(run, number); });
}

void keep_identities(run_context& run) {
  auto& load = run.load().identities;
  for (std::uint32_t n = 0; n < load.sets; ++n) {
    auto name = fmt::format("db-{}", n);
    json::array claims;
    for (std::uint32_t c = 0; c < load.claims; ++c)
      claims.push_back(json::object{{"metadata", {{"name", fmt::format("data{}", c)}}},
                                    {"spec",
                                     {{"accessModes", json::array{"ReadWriteOnce"}},
                                      {"resources", {{"requests", {{"storage", "1Gi"}}}}}}}});
    json::object spec{{"replicas", load.replicas},
                      {"serviceName", name},
                      {"podManagementPolicy", n % 2 ? "Parallel" : "OrderedReady"},
                      {"selector", app_selector(name)},
                      {"volumeClaimTemplates", std::move(claims)},
                      {"template", app_template(name, main_container("db:1"))}};
    run.create_object(stateful_sets, manifest("apps/v1", "StatefulSet", name, "default", std::move(spec)));
    run.at(run.begin_ms() + load.every_ms * (n + 1) / load.sets, [&run, n] { change_set(run, n); });
  }
}

/// Several jobs at once, whose containers end after one to four seconds.
void burst(run_context& run, std::uint64_t number) {
  auto& load = run.load().jobs;
  for (std::uint32_t n = 0; n < load.jobs; ++n) {
    json::object pod_spec{{"restartPolicy", "OnFailure"}};
    pod_spec["containers"].emplace_array().push_back(main_container("work:1"));
    json::object annotations{{"troupe.dev/hollow-exit", fmt::format("0,{}", 1 + run.chance().below(4))}};
    json::object pod{{"metadata", {{"annotations", std::move(annotations)}}}, {"spec", std::move(pod_spec)}};
    json::object spec{{"completions", load.pods}, {"parallelism", 2}, {"ttlSecondsAfterFinished", 1},
                      {"template", std::move(pod)}};
    run.create_object(jobs,
                      manifest("batch/v1", "Job", fmt::format("burst-{}-{}", number, n), "default", std::move(spec)));
  }
  run.at(run.now_ms() + load.every_ms, [&run, number] { burst(run, number + 1); });
}

/// Creates or deletes each ConfigMap of a fixed set, all in the same millisecond.
void write_burst(run_context& run) {
  for (std::uint32_t n = 0; n < run.load().bursts.objects; ++n) {
    const auto name = fmt::format("burst-{}", n);
    if (run.store().stored("configmaps", name))
      run.delete_object(config_maps, {"default", name});
    else
      run.create_object(config_maps, config_map_with_data(name, "default"));
  }
}

/// An object with a finalizer comes, is deleted, and goes only when the finalizer is taken away.
void guard(run_context& run, checker& checks, std::uint64_t number) {
  auto name = fmt::format("guarded-{}", number);
  auto key = "/registry/configmaps/default/" + name;
  checks.expect_finalizer(key);
  run.create_object(config_maps, config_map_with_finalizer(name, "default"), [=, &run, &checks](const api_reply&) {
    run.in_any_case_at(run.now_ms() + deletion_delay_ms, [=, &run, &checks] {
      run.insist(apiserver::remove(apiserver::admin(), config_maps, {"default", name}), [=, &run,
                                                                                         &checks](const api_reply&) {
        run.in_any_case_at(run.now_ms() + release_delay_ms, [=, &run, &checks] {
          checks.allow_deletion(key);
          json::object patch{{"metadata", {{"finalizers", nullptr}}}};
          run.insist(apiserver::merge_patch(apiserver::admin(), config_maps, {"default", name}, patch));
        });
      });
    });
  });
  run.at(run.now_ms() + run.load().guards.every_ms, [&run, &checks, number] { guard(run, checks, number + 1); });
}

/// A replica set, and pods with its labels that a config map controls.
void place_strangers(run_context& run) {
  auto pod = app_template("crowd", main_container("crowd:1"));
  run.create_object(replica_sets, replicated("ReplicaSet", "crowd", "default", 2, std::move(pod)));
  run.create_object(config_maps, manifest("v1", "ConfigMap", "keeper", "default"));
  run.insist(apiserver::get(apiserver::admin(), config_maps, {"default", "keeper"}), [&run](const api_reply& r) {
    if (!r.ok() || !r.object) return run.at(run.now_ms() + 500, [&run] { place_strangers(run); });
    for (std::uint32_t n = 0; n < run.load().strangers.pods; ++n)
      run.create_object(pods, foreign_pod(n, "default", main_container("crowd:1"), r.object->uid()));
  });
}

} // namespace

void prepare_side_load(run_context& run, checker& checks) {
  const auto& load = run.load();
  if (load.guards.every_ms > 0) run.at(run.begin_ms() + load.guards.every_ms, [&] { guard(run, checks, 1); });
  if (load.strangers.pods > 0) place_strangers(run);
  place_bystanders(run, checks);
  keep_identities(run);
  place_daemons(run);
  if (load.types.every_ms > 0) run.at(run.begin_ms(), [&] { change_types(run); });
  place_autoscalers(run);
  if (load.jobs.every_ms > 0) run.at(run.begin_ms() + load.jobs.every_ms, [&] { burst(run, 1); });
  repeat(run, load.bursts, [&] { write_burst(run); });
  repeat(run, load.competing_pods, [&] { create_competing_pods(run, checks); });
  repeat(run, load.one_shot_jobs, [&] { create_one_shot_job(run); });
  repeat(run, load.revocations, [&] { grant_access(run, checks); });
  repeat(run, load.unusual_values, [&] { write_unusual_text(run); });
  repeat(run, load.unusual_values, [&] { write_subtle_change(run); });
}

} // namespace troupe::tools::chaos
