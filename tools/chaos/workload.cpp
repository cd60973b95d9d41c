#include "tools/chaos/simulated_run.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;
using std::chrono::seconds;

namespace {

constexpr auto call_limit = caf::timespan{seconds(10)};
const apiserver::resource_path namespaces{"", "v1", "namespaces"}, services{"", "v1", "services"};

/// In front of the pods of a deployment.
json::object service(const std::string& name, std::uint32_t number) {
  json::array ports;
  ports.push_back(json::object{{"port", service_port(number)}, {"targetPort", 80}});
  return manifest("v1", "Service", name, "default", {{"selector", {{"app", name}}}, {"ports", std::move(ports)}});
}

} // namespace

/// Clients do not know who is well: any server whose process is there.
actors::simulation::host* simulated_run::server() {
  std::vector<actors::simulation::host*> up;
  for (auto id : world_.nodes_with(policies::cluster::component::apiserver))
    if (auto* h = world_.at(id)) up.push_back(h);
  return up.empty() ? nullptr : up[chance_.below(up.size())];
}

void simulated_run::continue_after(std::uint64_t delay_ms, std::function<void()> action) {
  ++insisting_;
  in_any_case_at(now_ms() + delay_ms, [this, action = std::move(action)] {
    --insisting_;
    action();
  });
}

void simulated_run::send_with_retries(const apiserver::call_ptr& what, const std::function<void(const reply&)>& then) {
  auto again = [=, this] { continue_after(500, [=, this] { send_with_retries(what, then); }); };
  auto* h = server();
  if (!h) return again();
  ++insisting_;
  h->call(what, call_limit, [=, this](const reply* r) {
    --insisting_;
    if (!r || r->code >= 500 || r->code == 429) return again();
    then(*r);
  });
}

void simulated_run::insist(const apiserver::call_ptr& what, std::function<void(const reply&)> then) {
  send_with_retries(what, [this, then = std::move(then)](const reply& r) {
    // What is there, or gone, is what was wanted; a type that is going takes no more objects.
    if (!r.ok() && r.code != 409 && r.code != 404 && !r.message().ends_with("definition is terminating"))
      violated(fmt::format("a valid request was rejected with {}: {}", r.code, r.message()));
    if (then) then(r);
  });
}

void simulated_run::create_object(const apiserver::resource_path& type, json::object object,
                                  std::function<void(const reply&)> then) {
  insist(apiserver::create(apiserver::admin(), type, std::move(object)), std::move(then));
}

void simulated_run::patch_spec(const apiserver::resource_path& type, const std::string& name, json::object spec,
                               std::function<void(const reply&)> then) {
  const json::object patch{{"spec", std::move(spec)}};
  insist(apiserver::strategic_patch(apiserver::admin(), type, {"default", name}, patch), std::move(then));
}

void simulated_run::delete_object(const apiserver::resource_path& type, const api::object_key& key) {
  insist(apiserver::remove(apiserver::admin(), type, key));
}

void simulated_run::prepare_workload() {
  auto& load = scenario_.load;
  for (std::uint32_t k = 0; k < load.registers.keys && load.registers.clients > 0; ++k)
    create_object(config_maps, config_map_with_data(register_name(k), "default"));
  clients_.resize(load.registers.clients);
  for (std::uint32_t n = 0; n < load.rollouts.deployments; ++n) {
    const auto name = app_name(n);
    auto pod = app_template(name, main_container("web:1"));
    create_object(deployments, replicated("Deployment", name, "default", load.rollouts.replicas, std::move(pod)));
    create_object(services, service(name, n));
    at(begin_ms_ + load.rollouts.every_ms * (n + 1) / load.rollouts.deployments, [this, n] { roll(n); });
  }
  if (load.namespaces.every_ms > 0) at(begin_ms_ + load.namespaces.every_ms, [this] { churn(1); });
  if (load.owner.every_ms > 0) at(begin_ms_ + load.owner.every_ms, [this] { command(); });
  working_ = true;
}

scenario_run::register_connection simulated_run::connect() {
  auto* h = server();
  if (!h) return nullptr;
  return [h](const std::string& name, const json::object& patch, const register_handler& then) {
    auto call = patch.empty() ? apiserver::get(apiserver::admin(), config_maps, {"default", name})
                              : apiserver::merge_patch(apiserver::admin(), config_maps, {"default", name}, patch);
    h->call(std::move(call), call_limit, [then](const reply* r) {
      if (!r || !r->ok() || !r->object) return then({r ? r->code : 0});
      then({r->code, true, &r->object->body(), r->object->revision()});
    });
  };
}

void simulated_run::roll(std::uint32_t number) {
  auto& load = scenario_.load.rollouts;
  json::object spec;
  std::string image;
  if (chance_.percent(50)) {
    image = fmt::format("web:{}", ++tokens_);
    spec = container_patch(main_container(image));
  } else {
    spec["replicas"] = chance_.below(load.replicas * 2 + 1);
  }
  patch_spec(deployments, app_name(number), std::move(spec), [=, this](const reply& r) {
    if (r.ok() && r.object && !image.empty())
      done_.push_back(
          {"/registry/deployments.apps/default/" + app_name(number), '"' + image + '"', r.object->revision()});
  });
  ++report_.rollouts;
  after_about(load.every_ms, [this, number] { roll(number); });
}

/// A namespace comes with objects, the one before it goes.
void simulated_run::churn(std::uint64_t number) {
  auto name = fmt::format("churn-{}", number);
  for (auto& old : namespaces_) delete_object(namespaces, {"", old});
  create_object(namespaces, manifest("v1", "Namespace", name));
  namespaces_.insert(name);
  for (std::uint32_t i = 0; i < scenario_.load.namespaces.objects; ++i)
    at(now_ms() + 1'000 + i * 50, [this, name, i] {
      if (auto* h = server())
        h->call(
            apiserver::create(apiserver::admin(), config_maps, config_map_with_data(fmt::format("thing-{}", i), name)),
            call_limit, [](const reply*) {});
    });
  at(now_ms() + scenario_.load.namespaces.every_ms, [this, number] { churn(number + 1); });
}

/// What was asked for before the last fault may still happen after it: whatever is there goes.
void simulated_run::sweep() {
  for (auto& name : namespaces_)
    if (auto* c = history_.last("/registry/namespaces/" + name);
        c && c->value && c->value->find("deletionTimestamp") == std::string::npos)
      delete_object(namespaces, {"", name});
  at(now_ms() + 2'000, [this] { sweep(); });
}

} // namespace troupe::tools::chaos
