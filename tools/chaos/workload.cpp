#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;

namespace {

const apiserver::resource_path namespaces{"", "v1", "namespaces"}, services{"", "v1", "services"};

/// In front of the pods of a deployment.
json::object service(const std::string& name, std::uint32_t number) {
  json::array ports;
  ports.push_back(json::object{{"port", service_port(number)}, {"targetPort", 80}});
  return manifest("v1", "Service", name, "default", {{"selector", {{"app", name}}}, {"ports", std::move(ports)}});
}

void roll(run_context& run, std::uint32_t number) {
  auto& load = run.load().rollouts;
  json::object spec;
  std::string image;
  if (run.chance().percent(50)) {
    image = fmt::format("web:{}", run.next_token());
    spec = container_patch(main_container(image));
  } else {
    spec["replicas"] = run.chance().below(load.replicas * 2 + 1);
  }
  run.patch_spec(deployments, run_context::app_name(number), std::move(spec), [=, &run](const api_reply& r) {
    if (r.ok() && r.object && !image.empty())
      run.acknowledged({"/registry/deployments.apps/default/" + run_context::app_name(number), '"' + image + '"',
                        r.object->revision()});
  });
  ++run.results().rollouts;
  run.after_about(load.every_ms, [&run, number] { roll(run, number); });
}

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

void create_rollouts(run_context& run) {
  auto& load = run.load();
  for (std::uint32_t n = 0; n < load.rollouts.deployments; ++n) {
    const auto name = run_context::app_name(n);
    auto pod = app_template(name, main_container("web:1"));
    run.create_object(deployments, replicated("Deployment", name, "default", load.rollouts.replicas, std::move(pod)));
    run.create_object(services, service(name, n));
  }
}

void start_rollouts(run_context& run) {
  create_rollouts(run);
  const auto& load = run.load();
  for (std::uint32_t n = 0; n < load.rollouts.deployments; ++n) {
    run.at(run.begin_ms() + load.rollouts.every_ms * (n + 1) / load.rollouts.deployments, [&run, n] { roll(run, n); });
  }
}

void namespace_churn::schedule(std::uint64_t number) {
  if (const auto every = run_.load().namespaces.every_ms) run_.at(run_.now_ms() + every, [=, this] { churn(number); });
}

/// A namespace comes with objects, the one before it goes.
void namespace_churn::churn(std::uint64_t number) {
  auto name = fmt::format("churn-{}", number);
  for (auto& old : namespaces_) run_.delete_object(namespaces, {"", old});
  run_.create_object(namespaces, manifest("v1", "Namespace", name));
  namespaces_.insert(name);
  for (std::uint32_t i = 0; i < run_.load().namespaces.objects; ++i)
    run_.at(run_.now_ms() + 1'000 + i * 50, [this, name, i] {
      if (auto* h = run_.server())
        h->call(
            apiserver::create(apiserver::admin(), config_maps, config_map_with_data(fmt::format("thing-{}", i), name)),
            call_limit, [](const api_reply*) {});
    });
  schedule(number + 1);
}

/// What was asked for before the last fault may still happen after it: whatever is there goes.
void namespace_churn::sweep() {
  for (auto& name : namespaces_)
    if (auto* c = run_.store().history().last("/registry/namespaces/" + name);
        c && c->value && c->value->find("deletionTimestamp") == std::string::npos)
      run_.delete_object(namespaces, {"", name});
  run_.at(run_.now_ms() + 2'000, [this] { sweep(); });
}

void moving_watch::keep_moving() {
  const auto every = run_.load().watches.every_ms;
  run_.at(run_.now_ms() + every / 2 + run_.chance().below(every + 1), [this] { keep_moving(); });
  reconnect();
}

void moving_watch::reconnect() {
  auto* server = run_.server();
  if (!server) return;
  auto listener = std::make_shared<actors::simulation::follower_listener>();
  listener->listed = [this](std::int64_t revision) {
    abandoned_revision_ = 0;
    record_.listed(revision);
  };
  listener->changed = [this](const actors::watch_cache::cached_event& e) {
    if (abandoned_revision_ != 0)
      run_.hold("watches", describe(fmt::format("it continued from revision {} after a restore", abandoned_revision_)));
    const bool removed = e.type == actors::watch_cache::event_type::removed;
    run_.hold("watches",
              describe(record_.told(e.revision, std::string(e.after->name()), removed ? nullptr : &e.after->body())));
    ++run_.results().watched;
  };
  listener_ = listener;
  actors::simulation::follow(*server, type_, std::max(abandoned_revision_, record_.seen()), listener_);
}

void moving_watch::verify(const policies::chaos::store_history& history) {
  if (const auto violation = record_.verify(history, api::storage_prefix(type_)); !violation.empty())
    run_.hold("watches", describe(violation));
}

std::string moving_watch::lag(const policies::chaos::store_history& history) const {
  if (abandoned_revision_ != 0) return describe("it has not ended with 410 after a restore");
  return describe(record_.lag(history, api::storage_prefix(type_)));
}

void moving_watch::abandon_history(bool is_restore) {
  abandoned_revision_ = is_restore ? std::max(abandoned_revision_, record_.seen()) : 0;
  listener_ = nullptr;
  record_ = {};
}

std::string moving_watch::describe(const std::string& problem) const {
  return problem.empty() ? problem : fmt::format("watch {} of {}: {}", number_, type_.text(), problem);
}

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
