#include "tools/chaos/simulated_run.hpp"
#include <fmt/format.h>

// Load beside the registers and rollouts: watches through the API servers, objects with finalizers, and pods that
// belong to somebody else.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;
namespace simulation = actors::simulation;

namespace {

const apiserver::resource_path pods{"", "v1", "pods"}, replica_sets{"apps", "v1", "replicasets"},
  stateful_sets{"apps", "v1", "statefulsets"}, jobs{"batch", "v1", "jobs"};
const api::group_resource config_map_type{"", "configmaps"};

constexpr std::uint64_t deletion_delay_ms = 500, release_delay_ms = 3'000;

} // namespace

void simulated_run::prepare_side_load() {
  watchers_.resize(scenario_.load.watches.clients);
  for (std::size_t n = 0; n < watchers_.size(); ++n) move_watcher(n);
  if (scenario_.load.guards.every_ms > 0) at(begin_ms_ + scenario_.load.guards.every_ms, [this] { guard(1); });
  if (scenario_.load.strangers.pods > 0) place_strangers();
  place_bystanders();
  keep_identities();
  place_daemons();
  if (scenario_.load.types.every_ms > 0) at(begin_ms_, [this] { change_types(); });
  place_autoscalers();
  if (scenario_.load.jobs.every_ms > 0) at(begin_ms_ + scenario_.load.jobs.every_ms, [this] { burst(1); });
  repeat(scenario_.load.bursts, &simulated_run::write_burst);
  repeat(scenario_.load.competing_pods, &simulated_run::create_competing_pods);
  repeat(scenario_.load.one_shot_jobs, &simulated_run::create_one_shot_job);
  repeat(scenario_.load.revocations, &simulated_run::grant_access);
  repeat(scenario_.load.unusual_values, &simulated_run::write_unusual_text);
  repeat(scenario_.load.unusual_values, &simulated_run::write_subtle_change);
}

void simulated_run::repeat(policies::chaos::periodic_load load, void (simulated_run::*action)()) {
  if (load.every_ms == 0) return;
  // With a mean of 1 ms, the delay would always be 0 and time would not advance.
  after_about(std::max<std::uint64_t>(load.every_ms, 2), [=, this] {
    (this->*action)();
    repeat(load, action);
  });
}

/// To any server that is up; it resumes where it was.
void simulated_run::move_watcher(std::size_t number) {
  auto every = scenario_.load.watches.every_ms;
  at(now_ms() + every / 2 + chance_.below(every + 1), [=, this] { move_watcher(number); });
  follow(number);
}

void simulated_run::follow(std::size_t number) {
  auto& w = watchers_[number];
  auto* h = server();
  if (!h) return;
  auto listener = std::make_shared<simulation::follower_listener>();
  listener->listed = [this, number](std::int64_t revision) { watchers_[number].record.listed(revision); };
  listener->changed = [this, number](const actors::watch_cache::cached_event& e) {
    const bool removed = e.type == actors::watch_cache::event_type::removed;
    auto wrong = watchers_[number].record.told(e.revision, std::string(e.after->name()),
                                               removed ? nullptr : &e.after->body());
    if (!wrong.empty()) hold("watches", fmt::format("watch {} of ConfigMaps: {}", number, wrong));
    ++report_.watched;
  };
  w.listener = listener;
  simulation::follow(*h, config_map_type, w.record.seen(), w.listener);
}

void simulated_run::keep_identities() {
  auto& load = scenario_.load.identities;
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
    create_object(stateful_sets, manifest("apps/v1", "StatefulSet", name, "default", std::move(spec)));
    at(begin_ms_ + load.every_ms * (n + 1) / load.sets, [this, n] { change_set(n); });
  }
}

/// Another image, another size, or the death of one pod, which comes back as itself.
void simulated_run::change_set(std::uint32_t number) {
  auto& load = scenario_.load.identities;
  auto name = fmt::format("db-{}", number);
  if (auto what = chance_.below(4); what == 0) {
    patch_spec(stateful_sets, name, container_patch(main_container(fmt::format("db:{}", ++tokens_))));
  } else if (what == 1) {
    patch_spec(stateful_sets, name, {{"replicas", chance_.below(load.replicas * 2 + 1)}});
  } else {
    auto pod = fmt::format("{}-{}", name, chance_.below(load.replicas));
    if (load.claims > 0 && what == 2) delete_object({"", "v1", "persistentvolumeclaims"}, {"default", "data0-" + pod});
    delete_object(pods, {"default", pod});
  }
  after_about(load.every_ms, [this, number] { change_set(number); });
}

/// Several jobs at once, whose containers end after one to four seconds.
void simulated_run::burst(std::uint64_t number) {
  auto& load = scenario_.load.jobs;
  for (std::uint32_t n = 0; n < load.jobs; ++n) {
    json::object pod_spec{{"restartPolicy", "OnFailure"}};
    pod_spec["containers"].emplace_array().push_back(main_container("work:1"));
    json::object annotations{{"troupe.dev/hollow-exit", fmt::format("0,{}", 1 + chance_.below(4))}};
    json::object pod{{"metadata", {{"annotations", std::move(annotations)}}}, {"spec", std::move(pod_spec)}};
    json::object spec{{"completions", load.pods}, {"parallelism", 2}, {"ttlSecondsAfterFinished", 1},
                      {"template", std::move(pod)}};
    create_object(jobs, manifest("batch/v1", "Job", fmt::format("burst-{}-{}", number, n), "default", std::move(spec)));
  }
  at(now_ms() + load.every_ms, [this, number] { burst(number + 1); });
}

/// An object with a finalizer comes, is deleted, and goes only when the finalizer is taken away.
void simulated_run::guard(std::uint64_t number) {
  auto name = fmt::format("guarded-{}", number);
  auto key = "/registry/configmaps/default/" + name;
  guarded_[key] = false;
  create_object(config_maps, config_map_with_finalizer(name, "default"), [=, this](const reply&) {
    in_any_case_at(now_ms() + deletion_delay_ms, [=, this] {
      insist(apiserver::remove(apiserver::admin(), config_maps, {"default", name}), [=, this](const reply&) {
        in_any_case_at(now_ms() + release_delay_ms, [=, this] {
          guarded_[key] = true;
          json::object patch{{"metadata", {{"finalizers", nullptr}}}};
          insist(apiserver::merge_patch(apiserver::admin(), config_maps, {"default", name}, patch));
        });
      });
    });
  });
  at(now_ms() + scenario_.load.guards.every_ms, [this, number] { guard(number + 1); });
}

/// A replica set, and pods with its labels that a config map controls.
void simulated_run::place_strangers() {
  auto pod = app_template("crowd", main_container("crowd:1"));
  create_object(replica_sets, replicated("ReplicaSet", "crowd", "default", 2, std::move(pod)));
  create_object(config_maps, manifest("v1", "ConfigMap", "keeper", "default"));
  insist(apiserver::get(apiserver::admin(), config_maps, {"default", "keeper"}), [this](const reply& r) {
    if (!r.ok() || !r.object) return at(now_ms() + 500, [this] { place_strangers(); });
    for (std::uint32_t n = 0; n < scenario_.load.strangers.pods; ++n)
      create_object(pods, foreign_pod(n, "default", main_container("crowd:1"), r.object->uid()));
  });
}

} // namespace troupe::tools::chaos
