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

} // namespace

void start_rollouts(run_context& run) {
  auto& load = run.load();
  for (std::uint32_t n = 0; n < load.rollouts.deployments; ++n) {
    const auto name = run_context::app_name(n);
    auto pod = app_template(name, main_container("web:1"));
    run.create_object(deployments, replicated("Deployment", name, "default", load.rollouts.replicas, std::move(pod)));
    run.create_object(services, service(name, n));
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
  listener->listed = [this](std::int64_t revision) { record_.listed(revision); };
  listener->changed = [this](const actors::watch_cache::cached_event& e) {
    const bool removed = e.type == actors::watch_cache::event_type::removed;
    check(record_.told(e.revision, std::string(e.after->name()), removed ? nullptr : &e.after->body()));
    ++run_.results().watched;
  };
  listener_ = listener;
  actors::simulation::follow(*server, {"", "configmaps"}, record_.seen(), listener_);
}

void moving_watch::check(const std::string& violation) {
  if (!violation.empty()) run_.hold("watches", fmt::format("watch {} of ConfigMaps: {}", number_, violation));
}

} // namespace troupe::tools::chaos
