#include "policies/api/conditions.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/meta_v1.hpp"
#include "policies/diagnostics/chaos/autoscaled.hpp"
#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// Autoscalers, and people who know better: the load never changes, and so in the end the size is that of before.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;
using policies::chaos::autoscaled;

namespace {

const apiserver::resource_path autoscalers{"autoscaling", "v2", "horizontalpodautoscalers"};

struct constant_load {
  const char* name;
  const char* usage; ///< of each pod, which requests 100m
};
/// Half of the request is aimed at.
constexpr constant_load constant_loads[] = {{"above", "80m,8Mi"}, {"within", "48m,8Mi"}, {"below", "10m,8Mi"}};

json::object loaded_deployment(const std::string& name, const char* usage) {
  auto container = main_container("load:1");
  api::ensure_object(container, {"resources", "requests"})["cpu"] = "100m";
  auto pod = app_template(name, std::move(container));
  api::ensure_object(pod, {"metadata", "annotations"})["troupe.dev/hollow-usage"] = usage;
  return replicated("Deployment", name, "default", autoscaled::least, std::move(pod));
}

/// It shrinks after one minute instead of five, so that a run comes to rest in time.
json::object autoscaler_of(const std::string& name) {
  json::object half{{"type", "Utilization"}, {"averageUtilization", 50}};
  json::object spec{{"minReplicas", autoscaled::least},
                    {"maxReplicas", autoscaled::most},
                    {"scaleTargetRef", {{"apiVersion", "apps/v1"}, {"kind", "Deployment"}, {"name", name}}},
                    {"behavior", {{"scaleDown", {{"stabilizationWindowSeconds", 60}}}}}};
  spec["metrics"].emplace_array().push_back(
      json::object{{"type", "Resource"}, {"resource", {{"name", "cpu"}, {"target", std::move(half)}}}});
  return manifest("autoscaling/v2", "HorizontalPodAutoscaler", name, "default", std::move(spec));
}

/// Sometimes to a size that the autoscaler may not have.
void scale_by_hand(run_context& run, const std::string& name) {
  auto size = static_cast<std::int64_t>(1 + run.chance().below(autoscaled::most + 2));
  run.insist(apiserver::strategic_patch(
      apiserver::admin(), deployments, {"default", name},
      json::object{
          {"metadata", {{"annotations", {{autoscaled::by_hand, fmt::format("{} ({})", size, run.next_token())}}}}},
          {"spec", {{"replicas", size}}}}));
  run.after_about(run.load().autoscalers.every_ms, [&run, name] { scale_by_hand(run, name); });
}

} // namespace

void place_autoscalers(run_context& run) {
  auto& load = run.load().autoscalers;
  for (std::uint32_t n = 0; n < load.sets; ++n)
    for (auto& l : constant_loads) {
      auto name = fmt::format("{}-{}", l.name, n);
      run.create_object(deployments, loaded_deployment(name, l.usage));
      run.create_object(autoscalers, autoscaler_of(name));
      run.at(run.begin_ms() + load.every_ms / 2 + run.chance().below(load.every_ms),
             [&run, name] { scale_by_hand(run, name); });
    }
}

void autoscalers_waiting(const run_context& run, std::vector<std::string>& out) {
  for (std::uint32_t n = 0; run.begin_ms() > 0 && n < run.load().autoscalers.sets; ++n)
    for (auto& l : constant_loads) {
      auto name = fmt::format("{}-{}", l.name, n);
      auto* d = run.store().stored("deployments.apps", name);
      auto set = d ? api::string_at(*d, {"metadata", "annotations", autoscaled::by_hand}) : std::string_view();
      auto wanted = autoscaled::size_at_rest(autoscaled::load_of(name).value(),
                                             set.empty() ? autoscaled::least : std::stoll(std::string(set)));
      if (auto is = d ? api::int_at(*d, {"spec", "replicas"}) : -1; is != wanted)
        out.push_back(fmt::format("{} has {} replicas, but its load requires {}", name, is, wanted));
    }
}

// Load that must not notice what happens: objects written by hand, and deployments that nobody changes.

namespace {

struct user_object {
  apiserver::resource_path type;
  json::object body;
};

json::object endpoints(const std::string& name) {
  auto out = manifest("v1", "Endpoints", name, "default");
  out["subsets"] = json::parse(R"([{"addresses":[{"ip":"192.0.2.7"}],"ports":[{"port":5432,"protocol":"TCP"}]}])");
  return out;
}

void own(json::object& body, std::string_view api_version, std::string_view kind) {
  json::object owner{{"apiVersion", api_version}, {"kind", kind}, {"name", "elsewhere"}, {"uid", "elsewhere"}};
  body["metadata"].as_object()["ownerReferences"].emplace_array().push_back(std::move(owner));
}

/// What looks like the work of a controller that has forgotten to tidy up.
std::vector<user_object> written_by_hand(std::uint32_t number) {
  auto name = fmt::format("by-hand-{}", number);
  const apiserver::resource_path endpoint_type{"", "v1", "endpoints"};
  std::vector<user_object> out;
  // Endpoints without a service, as a lock, and of a service without a selector.
  out.push_back({endpoint_type, endpoints(name + "-alone")});
  out.push_back({endpoint_type, manifest("v1", "Endpoints", name + "-lock", "default")});
  out.back().body["metadata"].as_object()["annotations"] =
      json::object{{"control-plane.alpha.kubernetes.io/leader", "{}"}};
  out.push_back({{"", "v1", "services"}, manifest("v1", "Service", name, "default")});
  out.back().body["spec"] = json::parse(R"({"ports":[{"port":80}]})");
  out.push_back({endpoint_type, endpoints(name)});
  // A slice that another controller looks after.
  out.push_back({{"discovery.k8s.io", "v1", "endpointslices"},
                 manifest("discovery.k8s.io/v1", "EndpointSlice", name + "-slice", "default")});
  auto& slice = out.back().body;
  slice["metadata"].as_object()["labels"] =
      json::object{{"kubernetes.io/service-name", name}, {"endpointslice.kubernetes.io/managed-by", "people"}};
  slice["addressType"] = "IPv4";
  slice["endpoints"].emplace_array();
  slice["ports"].emplace_array();
  // Owners that nobody here can look up: of a type that is not served, and in a namespace that is not said.
  out.push_back({config_maps, manifest("v1", "ConfigMap", name + "-of-widget", "default")});
  own(out.back().body, "example.com/v1", "Widget");
  out.push_back({{"rbac.authorization.k8s.io", "v1", "clusterroles"},
                 manifest("rbac.authorization.k8s.io/v1", "ClusterRole", name)});
  own(out.back().body, "v1", "ConfigMap");
  out.back().body["rules"].emplace_array();
  out.push_back({{"", "v1", "serviceaccounts"}, manifest("v1", "ServiceAccount", name, "default")});
  out.push_back(
      {{"coordination.k8s.io", "v1", "leases"}, manifest("coordination.k8s.io/v1", "Lease", name, "kube-node-lease")});
  return out;
}

} // namespace

void place_bystanders(run_context& run, checker& checks) {
  for (std::uint32_t n = 0; n < run.load().handwritten.sets; ++n)
    for (auto& w : written_by_hand(n)) {
      api::object_key key{std::string(api::string_at(w.body, {"metadata", "namespace"})),
                          std::string(api::string_at(w.body, {"metadata", "name"}))};
      checks.expect_untouched(api::storage_key({w.type.group, w.type.resource}, key));
      run.create_object(w.type, std::move(w.body));
    }
  for (std::uint32_t n = 0; n < run.load().steady.deployments; ++n) {
    auto name = fmt::format("{}{}", policies::chaos::steady_record::prefix, n);
    auto pod = app_template(name, main_container("steady:1"));
    run.create_object(deployments,
                      replicated("Deployment", name, "default", run.load().steady.replicas, std::move(pod)));
  }
}

// Custom resources: definitions come and go under the same few names, and clients write their objects all the while.

namespace {

constexpr std::uint64_t type_names = 3;
const apiserver::resource_path definitions_path{"apiextensions.k8s.io", "v1", "customresourcedefinitions"};

std::string plural_of(std::uint64_t number) { return fmt::format("thing{}s", number); }
std::string definition_name(std::uint64_t number) { return plural_of(number) + ".example.com"; }

json::object definition_of(std::uint64_t number) {
  auto out = json::parse(R"({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
    "spec": {"group": "example.com", "scope": "Namespaced", "versions": [{"name": "v1", "served": true, "storage": true,
      "schema": {"openAPIV3Schema": {"type": "object"}}}]}})")
                 .as_object();
  api::set_at(out, {"metadata", "name"}, json::string(definition_name(number)));
  api::set_at(out, {"spec", "names"},
              json::object{{"plural", plural_of(number)}, {"kind", fmt::format("Thing{}", number)}});
  return out;
}

} // namespace

void change_types(run_context& run) {
  auto& load = run.load().types;
  const auto number = run.chance().below(type_names);
  const auto* last =
      run.store().history().last("/registry/customresourcedefinitions.apiextensions.k8s.io/" + definition_name(number));
  run.insist(last && last->value
                 ? apiserver::remove(apiserver::admin(), definitions_path, {"", definition_name(number)})
                 : apiserver::create(apiserver::admin(), definitions_path, definition_of(number)));
  // Many of them meet the type as it comes or goes.
  for (std::uint32_t n = 0; n < load.objects; ++n)
    run.at(run.now_ms() + run.chance().below(n % 2 == 0 ? 40 : load.every_ms), [&run, number] {
      run.create_object({"example.com", "v1", plural_of(number)},
                        manifest("example.com/v1", fmt::format("Thing{}", number),
                                 fmt::format("thing-{}", run.next_token()), "default"));
    });
  run.after_about(load.every_ms, [&run] { change_types(run); });
}

void types_waiting(const run_context& run, std::vector<std::string>& out) {
  if (run.load().types.every_ms == 0) return;
  std::set<std::string_view> defined;
  for (auto* each : run.store().objects("customresourcedefinitions.apiextensions.k8s.io")) {
    const auto name = *defined.insert(api::string_at(*each, {"metadata", "name"})).first;
    const api::list_view<metav1::condition> conditions = api::find(*each, {"status", "conditions"});
    if (api::find(*each, {"metadata", "deletionTimestamp"}))
      out.push_back(fmt::format("the CRD {} is still being deleted", name));
    else if (!api::is_condition_true(conditions, "Established"))
      out.push_back(fmt::format("the CRD {} is not established", name));
  }
  for (std::uint64_t number = 0; number < type_names; ++number)
    if (const auto name = definition_name(number); !defined.contains(name) && !run.store().objects(name).empty())
      out.push_back(fmt::format("objects of {} still exist after their CRD was deleted", name));
}

// Daemon sets: one pod on each node, however nodes come and go.

namespace {

const apiserver::resource_path daemon_sets{"apps", "v1", "daemonsets"};

std::string daemons_name(std::uint32_t number) { return fmt::format("agent-{}", number); }

/// Either may be zero, not both.
json::object update_strategy(std::uint64_t unavailable, std::uint64_t surge) {
  return {{"type", "RollingUpdate"}, {"rollingUpdate", {{"maxUnavailable", unavailable}, {"maxSurge", surge}}}};
}

/// Mostly another image; sometimes pods are replaced in another way from now on.
void change_daemons(run_context& run, std::uint32_t number) {
  json::object spec;
  if (run.chance().below(3) > 0)
    spec = container_patch(main_container(fmt::format("agent:{}", run.next_token())));
  else if (run.chance().percent(50))
    spec["updateStrategy"] = update_strategy(0, 1 + run.chance().below(2));
  else
    spec["updateStrategy"] = update_strategy(1 + run.chance().below(2), 0);
  run.patch_spec(daemon_sets, daemons_name(number), std::move(spec));
  run.after_about(run.load().daemons.every_ms, [&run, number] { change_daemons(run, number); });
}

} // namespace

void place_daemons(run_context& run) {
  auto& load = run.load().daemons;
  for (std::uint32_t n = 0; n < load.sets; ++n) {
    auto name = daemons_name(n);
    json::object spec{{"selector", app_selector(name)}, {"template", app_template(name, main_container("agent:1"))}};
    run.create_object(daemon_sets, manifest("apps/v1", "DaemonSet", name, "default", std::move(spec)));
    run.at(run.begin_ms() + load.every_ms * (n + 1) / load.sets, [&run, n] { change_daemons(run, n); });
  }
}

void daemons_waiting(const run_context& run, std::vector<std::string>& out) {
  for (std::uint32_t n = 0; run.begin_ms() > 0 && n < run.load().daemons.sets; ++n) {
    auto* set = run.store().stored("daemonsets.apps", daemons_name(n));
    auto number = [&](std::string_view field) { return set ? api::int_at(*set, {"status", field}) : -1; };
    auto nodes = static_cast<std::int64_t>(run.store().objects("nodes").size());
    if (!set || number("observedGeneration") < api::int_at(*set, {"metadata", "generation"}) ||
        number("desiredNumberScheduled") != nodes || number("updatedNumberScheduled") != nodes ||
        number("numberAvailable") != nodes)
      out.push_back(fmt::format("DaemonSet {} has {} desired pods on {} nodes ({} updated, {} available)",
                                daemons_name(n), number("desiredNumberScheduled"), nodes,
                                number("updatedNumberScheduled"), number("numberAvailable")));
  }
}

// The workload `revocations` and its check `access`.

namespace {

const apiserver::resource_path role_bindings{"rbac.authorization.k8s.io", "v1", "rolebindings"};
/// How long a healthy API server may take to apply a revocation.
constexpr std::uint64_t revocation_delay_ms = 2'000;

/// The RoleBinding has the name of its user.
json::object binding_for(const std::string& user) {
  auto out = manifest("rbac.authorization.k8s.io/v1", "RoleBinding", user, "default");
  out["roleRef"] = {{"apiGroup", role_bindings.group}, {"kind", "ClusterRole"}, {"name", "cluster-admin"}};
  out["subjects"].emplace_array().push_back(json::object{{"kind", "User"}, {"name", user}});
  return out;
}

/// Reads Secrets as `user` until the node denies it. A node may lag until the cluster has recovered from its faults.
void expect_denial(run_context& run, checker& checks, const std::string& user, std::uint64_t node) {
  if (!policies::chaos::checks(run.scenario(), "access")) return;
  if (std::ranges::count(run.world().nodes_with(policies::cluster::component::apiserver), node) == 0) return;
  const auto again = [=, &run, &checks] {
    run.continue_after(revocation_delay_ms, [=, &run, &checks] { expect_denial(run, checks, user, node); });
  };
  auto* process = run.world().at(node);
  if (!process) return again();
  const auto request = apiserver::list(apiserver::component(user), {"", "v1", "secrets"}, "default");
  const bool recovered = checks.recovered();
  run.send(*process, request, std::chrono::seconds(5), [=, &run](const api_reply* response) {
    // A create request that timed out can take effect after the deletion, and then the user has access again.
    if ((response && response->code == 403) || run.store().stored("rolebindings.rbac.authorization.k8s.io", user))
      return;
    if (!response || !response->ok() || !recovered) return again();
    run.hold("access",
             fmt::format("{} lets {} read Secrets after the RoleBinding was deleted", run.world().name(node), user));
  });
}

} // namespace

void grant_access(run_context& run, checker& checks) {
  const auto user = fmt::format("guest-{}", run.next_token());
  run.create_object(role_bindings, binding_for(user), [&run, &checks, user](const api_reply&) {
    run.continue_after(run.chance().below(3'000), [&run, &checks, user] {
      run.insist(apiserver::remove(apiserver::admin(), role_bindings, {"default", user}),
                 [&run, &checks, user](const api_reply&) {
                   for (const auto node : run.world().nodes_with(policies::cluster::component::apiserver))
                     run.continue_after(revocation_delay_ms,
                                        [&run, &checks, user, node] { expect_denial(run, checks, user, node); });
                 });
    });
  });
}

// The workloads `oneShotJobs` and `competingPods`, with their checks `jobs` and `capacity`.

namespace {

constexpr std::string_view one_shot_prefix = "once-";

/// A pod template whose container succeeds after one second.
json::object short_pod(json::object container) {
  auto out = app_template("short", std::move(container));
  api::ensure_object(out, {"metadata", "annotations"})["troupe.dev/hollow-exit"] = "0,1";
  api::ensure_object(out, {"spec"})["restartPolicy"] = "Never";
  return out;
}

} // namespace

void create_one_shot_job(run_context& run) {
  json::object spec{
      {"backoffLimit", 0}, {"ttlSecondsAfterFinished", 1}, {"template", short_pod(main_container("work:1"))}};
  const auto name = fmt::format("{}{}", one_shot_prefix, run.next_token());
  run.create_object({"batch", "v1", "jobs"}, manifest("batch/v1", "Job", name, "default", std::move(spec)));
}

void checker::check_job_pod(const json::object* object) {
  const corev1::pod pod(object);
  if (!pod.name().starts_with(one_shot_prefix)) return;
  const std::string name(pod.name());
  run_.hold("jobs", job_runs_.pod_stored(std::string(pod.labels()["batch.kubernetes.io/controller-uid"]), name));
  if (pod.status().phase() == "Succeeded") run_.hold("jobs", job_runs_.succeeded(name));
}

std::int64_t allocatable_milli_cpu(const run_context& run, std::uint64_t node) {
  const auto* last = run.store().history().last("/registry/nodes/" + run.world().name(node));
  const auto* object = last ? run.store().document(last->key, last->value.get()) : nullptr;
  const auto cpu = api::quantity::parse(object ? api::string_at(*object, {"status", "allocatable", "cpu"}) : "");
  return cpu ? cpu->milli() : 0;
}

/// No two pods of a batch fit on one node. Some name their node, so that only the kubelet can reject them.
void create_competing_pods(run_context& run, checker& checks) {
  const auto nodes = run.world().nodes_with(policies::cluster::component::kubelet);
  if (nodes.empty()) return;
  const auto node = nodes[run.chance().below(nodes.size())];
  auto container = main_container("work:1");
  policies::chaos::pod_demand demand;
  if (run.chance().percent(50)) {
    demand.milli_cpu = allocatable_milli_cpu(run, node) / 2 + 1;
    api::ensure_object(container, {"resources", "requests"})["cpu"] = fmt::format("{}m", demand.milli_cpu);
  } else {
    demand.host_port = 9'000;
    container["ports"].emplace_array().push_back(json::object{{"containerPort", 80}, {"hostPort", demand.host_port}});
  }
  for (std::uint32_t n = 0; n < run.load().competing_pods.objects; ++n) {
    const auto name = fmt::format("competing-{}", run.next_token());
    checks.expect_demand(name, demand);
    auto pod = short_pod(container);
    pod["apiVersion"] = "v1";
    pod["kind"] = "Pod";
    api::ensure_object(pod, {"metadata"})["name"] = name;
    api::ensure_object(pod, {"metadata"})["namespace"] = "default";
    if (run.chance().percent(40)) api::ensure_object(pod, {"spec"})["nodeName"] = run.world().name(node);
    run.create_object({"", "v1", "pods"}, std::move(pod));
  }
}

void checker::check_short_pod(std::uint64_t node, const actors::runtime::sandbox_config* pod, bool started) {
  if (!pod) {
    job_runs_.lost(node);
    capacities_.lost(node);
  } else if (!started) {
    capacities_.ended(node, pod->name);
  } else if (pod->name.starts_with(one_shot_prefix)) {
    run_.hold("jobs", job_runs_.started(node, pod->name));
  } else if (const auto demand = demands_.find(pod->name); demand != demands_.end()) {
    run_.hold("capacity", capacities_.started(node, allocatable_milli_cpu(run_, node), pod->name, demand->second));
  }
}

// The workload `unusualValues`: an acknowledged write must read back, whatever it contains.

namespace {

constexpr std::string_view valid_texts[] = {
    "",        {"a\0b", 3}, "\"\\\n\t\x1b\x7f", "<&>\u2028\u2029", "\ufeff\ufffd", "\u00e9\u65e5\U0001f600\U0010ffff",
    "\\ud800", "null"};
/// Latin-1, a cut character, an overlong form, a surrogate, and a code point above the last one.
constexpr std::string_view invalid_texts[] = {"caf\xe9", "\xe6\x97", "\xc0\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80"};

/// A change that is easy to mistake for none. The specs are JSON, and `pointer` names the field that differs.
struct subtle_change {
  std::string_view group, resource, kind, spec, patch, pointer;
};
constexpr subtle_change subtle_changes[] = {
    {"networking.k8s.io", "networkpolicies", "NetworkPolicy",
     R"({"podSelector":{},"ingress":[{"from":[{"podSelector":{}}]}]})",
     R"({"ingress":[{"from":[{"podSelector":{},"namespaceSelector":{}}]}]})", "/spec/ingress"},
    {"networking.k8s.io", "networkpolicies", "NetworkPolicy", R"({"podSelector":{}})", R"({"ingress":[{}]})",
     "/spec/ingress"},
    {"policy", "poddisruptionbudgets", "PodDisruptionBudget", R"({"minAvailable":0})", R"({"selector":{}})",
     "/spec/selector"},
    {"policy", "poddisruptionbudgets", "PodDisruptionBudget", R"({"selector":{}})", R"({"selector":null})",
     "/spec/selector"},
    {"coordination.k8s.io", "leases", "Lease", R"({"holderIdentity":"a"})", R"({"leaseTransitions":0})",
     "/spec/leaseTransitions"},
    {"coordination.k8s.io", "leases", "Lease", R"({"leaseTransitions":2147483647})", R"({"holderIdentity":""})",
     "/spec/holderIdentity"}};

/// Returns null if the field is absent.
json::value field_at(const json::object& object, std::string_view pointer) {
  const json::value root(object, json::storage_ptr());
  boost::system::error_code absent;
  const auto* found = root.find_pointer(pointer, absent);
  return found ? *found : json::value();
}

void read_back(run_context& run, const apiserver::resource_path& type, const std::string& name,
               std::string_view pointer, const json::value& expected) {
  run.insist(apiserver::get(apiserver::admin(), type, {"default", name}),
             [=, &run, field = std::string(pointer)](const api_reply& response) {
               const auto failure =
                   fmt::format("the acknowledged write of {}/{} does not read back", type.resource, name);
               if (!response.ok() || !response.object)
                 return run.hold("writes", fmt::format("{}: {}", failure, response.message()));
               if (field_at(response.object->body(), field) != expected)
                 run.hold("writes", fmt::format("{}: {} differs", failure, field));
             });
}

} // namespace

void write_unusual_text(run_context& run) {
  const bool valid = run.chance().percent(50);
  const auto piece = valid ? valid_texts[run.chance().below(std::size(valid_texts))]
                           : invalid_texts[run.chance().below(std::size(invalid_texts))];
  // The padding moves the text across the sizes at which it may be cut or split.
  const auto content = std::string((std::size_t{1} << run.chance().below(13)) - 1, 'x').append(piece);
  const auto name = fmt::format("unusual-{}", run.next_token());
  auto object = manifest("v1", "ConfigMap", name, "default");
  object["data"].emplace_object()["text"] = content;
  auto request = *apiserver::create(apiserver::admin(), config_maps, object);
  // Components pass objects, and HTTP clients pass bytes.
  if (run.chance().percent(50)) {
    request.object = {};
    request.content_type = "application/json";
    request.body = json::serialize(object);
  }
  const bool odd_manager = run.chance().percent(25);
  if (odd_manager) request.query["fieldManager"] = piece;
  run.send_with_retries(actors::share(std::move(request)), [=, &run](const api_reply& response) {
    // The server may reject or repair invalid text, but it must store what it acknowledges.
    if (response.ok() && response.object)
      read_back(run, config_maps, name, "/data/text",
                valid ? json::value(content) : field_at(response.object->body(), "/data/text"));
    else if (valid && !odd_manager && response.code != 409)
      run.hold("writes", fmt::format("valid text was rejected with {}: {}", response.code, response.message()));
  });
}

void write_subtle_change(run_context& run) {
  const auto change = subtle_changes[run.chance().below(std::size(subtle_changes))];
  const apiserver::resource_path type{std::string(change.group), "v1", std::string(change.resource)};
  const auto name = fmt::format("unusual-{}", run.next_token());
  auto object = manifest(type.group + "/v1", change.kind, name, "default", json::parse(change.spec).as_object());
  run.create_object(type, std::move(object), [=, &run](const api_reply&) {
    const json::object patch{{"spec", json::parse(change.patch)}};
    run.insist(apiserver::merge_patch(apiserver::admin(), type, {"default", name}, patch),
               [=, &run](const api_reply& response) {
                 if (response.ok()) read_back(run, type, name, change.pointer, field_at(patch, change.pointer));
               });
  });
}

} // namespace troupe::tools::chaos
