#include "tools/chaos/live/live_run.hpp"
#include "policies/text/error.hpp"
#include "tools/client/endpoint.hpp"
#include <filesystem>
#include <fmt/format.h>

// What clients ask for while things break.
namespace troupe::tools::chaos::live {

namespace {

constexpr std::uint64_t again_ms = 500, deletion_delay_ms = 500, release_delay_ms = 3'000;
const std::string namespaces = "/api/v1/namespaces";

constexpr std::uint16_t first_node_port = 30'100;
constexpr std::chrono::milliseconds answer_limit{3'000};

} // namespace

json::object live_run::container_of(const std::string& app, std::uint64_t revision) const {
  if (image_.empty()) return main_container(fmt::format("{}:{}", app, revision));
  json::object probe{{"httpGet", {{"path", "/index.html"}, {"port", pod_port}}}, {"periodSeconds", 1}};
  return {{"name", "main"},
          {"image", image_},
          {"imagePullPolicy", "IfNotPresent"},
          {"env", {{{"name", "REVISION"}, {"value", std::to_string(revision)}}}},
          {"readinessProbe", std::move(probe)}};
}

void live_run::post(const std::string& path, const json::object& object, std::function<void(const reply&)> then) {
  insist({"POST", path, json::serialize(object)}, std::move(then));
}

void live_run::insist(request what, std::function<void(const reply&)> then) {
  ++insisting_;
  servers_->call(any_server(), what, [=, this](const reply& r) {
    --insisting_;
    if (r.code == 0 || r.code >= 500 || r.code == 429)
      return at(now_ms() + again_ms, [=, this] { insist(what, then); });
    // What is there, or gone, is what was wanted.
    if (!r.ok() && r.code != 409 && r.code != 404)
      violated(fmt::format("a valid request was rejected with {}: {}", r.code, api::string_at(r.body, {"message"})));
    if (then) then(r);
  });
}

void live_run::prepare_load() {
  auto& load = scenario_.load;
  for (std::uint32_t k = 0; k < load.registers.keys && load.registers.clients > 0; ++k)
    post(config_maps_path, config_map_with_data(register_name(k)));
  clients_.resize(load.registers.clients);
  for (std::uint32_t n = 0; n < load.rollouts.deployments; ++n) {
    auto pod = app_template(app_name(n), container_of(app_name(n), 1));
    post(deployments_path, replicated("Deployment", app_name(n), {}, load.rollouts.replicas, std::move(pod)));
    at(report_.begin_ms + load.rollouts.every_ms * (n + 1) / load.rollouts.deployments, [this, n] { roll(n); });
  }
  if (load.namespaces.every_ms > 0) at(report_.begin_ms + load.namespaces.every_ms, [this] { churn(1); });
  if (load.watches.clients > 0) skip("the watch load: a live run always watches every API server");
  for (auto name : {"members", "leaks"})
    if (policies::chaos::checks(scenario_, name))
      skip(fmt::format("the check {}: it needs access to the store's internals", name));
  for (auto name : {"informers", "jobs", "capacity", "access"})
    if (scenario_.checks.contains(name)) skip(fmt::format("the check {}: only the simulation has it", name));
  ask_who_leads();
  place_services();
  if (load.guards.every_ms > 0) at(report_.begin_ms + load.guards.every_ms, [this] { guard(1); });
  if (load.strangers.pods > 0) place_strangers();
  working_ = true;
}

scenario_run::register_connection live_run::connect() {
  return [this](const std::string& name, const json::object& patch, const register_handler& then) {
    request what{.path = config_maps_path + "/" + name};
    if (!patch.empty()) what = {"PATCH", what.path, json::serialize(patch), "application/merge-patch+json"};
    servers_->call(any_server(), std::move(what), [then](const reply& r) {
      then({r.code, r.sent, r.ok() ? &r.body : nullptr, revision_of(r.body)});
    });
  };
}

void live_run::roll(std::uint32_t number) {
  if (!working_) return;
  auto& load = scenario_.load.rollouts;
  json::object spec;
  if (chance_.percent(50))
    spec = container_patch(container_of(app_name(number), ++tokens_));
  else
    spec["replicas"] = chance_.below(load.replicas * 2 + 1);
  insist({"PATCH", deployments_path + "/" + app_name(number), json::serialize(json::object{{"spec", std::move(spec)}}),
          "application/strategic-merge-patch+json"});
  ++report_.rollouts;
  after_about(load.every_ms, [this, number] { roll(number); });
}

/// A namespace comes with objects, the one before it goes.
void live_run::churn(std::uint64_t number) {
  if (!working_) return;
  auto name = fmt::format("churn-{}", number);
  for (auto& old : namespaces_)
    insist({"DELETE", namespaces + "/" + old, {}});
  post(namespaces, manifest("v1", "Namespace", name));
  namespaces_.insert(name);
  for (std::uint32_t i = 0; i < scenario_.load.namespaces.objects; ++i)
    at(now_ms() + 1'000 + i * 50, [this, name, i] {
      request what{"POST", fmt::format("{}/{}/configmaps", namespaces, name),
                   json::serialize(config_map_with_data(fmt::format("thing-{}", i)))};
      servers_->call(any_server(), std::move(what), [](const reply&) {});
    });
  at(now_ms() + scenario_.load.namespaces.every_ms, [this, number] { churn(number + 1); });
}

/// What was asked for before the last fault may still happen after it: whatever is there goes.
void live_run::sweep() {
  for (auto& name : namespaces_)
    insist({"DELETE", namespaces + "/" + name, {}});
  release_all();
  if (!namespaces_.empty() || !released_ms_.empty()) at(now_ms() + 4'000, [this] { sweep(); });
}

/// An object with a finalizer comes, is deleted, and goes only when the finalizer is taken away.
void live_run::guard(std::uint64_t number) {
  if (!working_) return;
  auto name = fmt::format("guarded-{}", number);
  released_ms_.try_emplace(config_map_keys + name, 0);
  post(config_maps_path, config_map_with_finalizer(name), [=, this](const reply&) {
    at(now_ms() + deletion_delay_ms, [=, this] {
      insist({"DELETE", config_maps_path + "/" + name, {}}, [=, this](const reply&) {
        at(now_ms() + release_delay_ms, [=, this] { release(name); });
      });
    });
  });
  at(now_ms() + scenario_.load.guards.every_ms, [this, number] { guard(number + 1); });
}

void live_run::release(const std::string& name) {
  auto& released = released_ms_[config_map_keys + name];
  if (released == 0) released = now_ms();
  insist({"PATCH", config_maps_path + "/" + name, R"({"metadata":{"finalizers":null}})", "application/merge-patch+json"});
}

/// A request of before, which was late, may have made one anew.
void live_run::release_all() {
  for (auto& [key, released] : released_ms_)
    if (released > 0) release(key.substr(config_map_keys.size()));
}

/// A replica set, and pods with its labels that a config map controls.
void live_run::place_strangers() {
  post(apps_path + "/replicasets",
       replicated("ReplicaSet", "crowd", {}, 2, app_template("crowd", container_of("crowd", 1))));
  post(config_maps_path, manifest("v1", "ConfigMap", "keeper"), [this](const reply&) { own_strangers(); });
}

void live_run::own_strangers() {
  insist({.path = config_maps_path + "/keeper"}, [this](const reply& r) {
    // The server that is asked may not have seen it yet.
    if (!r.ok()) return at(now_ms() + again_ms, [this] { own_strangers(); });
    for (std::uint32_t n = 0; n < scenario_.load.strangers.pods; ++n)
      post(pods_path, foreign_pod(n, {}, container_of("crowd", 1), api::string_at(r.body, {"metadata", "uid"})));
  });
}

// What is there only with real containers: their image, and services that answer.

/// Into a host's store of images, whether its node has begun or not.
error_or<> live_run::load_image(std::uint64_t node) {
  if (!containers()) return {};
  // What runs on a host is not where we are.
  auto file = std::filesystem::absolute(options_.image).string();
  auto said = hosts_->call(node, {"image", "load", "--data-dir", hosts_->data(node), file});
  if (!said) return failure(fmt::format("{}", hosts_->name(node)), said.error());
  // "loaded <name>", one a line.
  auto line = said->substr(0, said->find('\n'));
  image_ = line.substr(line.rfind(' ') + 1);
  return {};
}

/// Clients of services are outside of the hosts: each host must answer for every service.
void live_run::place_services() {
  if (!containers()) return;
  pages_ = std::make_unique<api_servers>(loop_);
  for (std::uint32_t n = 0; n < scenario_.load.rollouts.deployments; ++n) {
    auto port = static_cast<std::uint16_t>(first_node_port + n);
    json::object service_port{{"port", 80}, {"targetPort", pod_port}, {"nodePort", port}};
    json::object spec{{"type", "NodePort"}, {"selector", {{"app", app_name(n)}}}};
    spec["ports"].emplace_array().push_back(std::move(service_port));
    post(load_path + "/services", manifest("v1", "Service", app_name(n), {}, std::move(spec)));
    for (auto& node : nodes_) {
      if (auto ok = pages_->add({.host = node.address, .port = port}); !ok) violated(ok.error().message());
    }
  }
}

/// Those whose deployment wants pods, once a look has seen that.
void live_run::look_at_services() {
  if (!pages_) return;
  for (auto& d : seen_["deployments"]) {
    if (api::int_at(d, {"spec", "replicas"}, 1) == 0) continue;
    auto name = api::string_at(d, {"metadata", "name"});
    for (std::uint32_t n = 0; n < scenario_.load.rollouts.deployments; ++n) {
      if (name != app_name(n)) continue;
      for (std::size_t node = 0; node < nodes_.size(); ++node) {
        ++looks_;
        auto page = n * nodes_.size() + node;
        pages_->call(page, {.path = "/index.html", .limit = answer_limit}, [=, this](const reply& r) {
          --looks_;
          if (r.ok()) return;
          look_failed_ = fmt::format("the Service {} does not respond at {}", app_name(n), nodes_[node].name);
        });
      }
    }
  }
}

} // namespace troupe::tools::chaos::live
