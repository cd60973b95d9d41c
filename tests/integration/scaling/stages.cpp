#include "tests/integration/scaling/stages.hpp"
#include "net/haproxy/configuration.hpp"
#include "policies/api/json.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/apiserver/pipeline/patched.hpp"
#include "policies/apiserver/pipeline/write.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/controller_manager/api_config/role_aggregation.hpp"
#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "policies/controller_manager/deployment/deployment.hpp"
#include "policies/controller_manager/disruption/disruption.hpp"
#include "policies/controller_manager/endpoints/endpoint_slices.hpp"
#include "policies/controller_manager/endpoints/endpoints.hpp"
#include "policies/controller_manager/endpoints/mirrored_endpoints.hpp"
#include "policies/controller_manager/garbage_collector/garbage.hpp"
#include "policies/controller_manager/job/job.hpp"
#include "policies/controller_manager/replica_set/replica_set.hpp"
#include "policies/controller_manager/resource_claim/resource_claims.hpp"
#include "policies/controller_manager/resource_quota/resource_quota.hpp"
#include "policies/controller_manager/stateful_set/stateful_set.hpp"
#include "policies/controller_manager/volume/ephemeral_claims.hpp"
#include "policies/dns/dns_answer.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"
#include "policies/kubelet/pod/pod_status.hpp"
#include "policies/kubelet/pod/references.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include "policies/proxy/ingress/translation.hpp"
#include "policies/proxy/interface/routes.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/proxy/network_policy/planner.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include "tests/integration/scaling/growth.hpp"
#include "tests/integration/scaling/stopwatch.hpp"
#include <algorithm>

namespace troupe::policies::scaling {

namespace {

const api::time_point start_of_year = *api::parse_time("2026-01-01T00:00:00Z");

/// A namespace that gives every admission plugin work and rejects nothing.
struct busy_namespace final : admission::lookup {
  std::map<api::group_resource, api::object_ptr> objects{
      {admission::types::namespaces,
       api::object::parse(R"({"metadata":{"name":"a","labels":{"pod-security.kubernetes.io/warn":"restricted"}}})")},
      {admission::types::service_accounts, api::object::parse(R"({"metadata":{"name":"default"}})")},
      {admission::types::limit_ranges,
       api::object::parse(
           R"({"metadata":{"name":"a"},"spec":{"limits":[{"type":"Container","default":{"cpu":"1"}}]}})")},
      {admission::types::quotas,
       api::object::parse(R"({"metadata":{"name":"a"},"status":{"hard":{"pods":"9"},"used":{"pods":"0"}}})")}};

  api::object_ptr find(const api::group_resource& type, const api::object_key&) const override {
    auto found = objects.find(type);
    return found == objects.end() ? nullptr : found->second;
  }
  std::vector<api::object_ptr> list(const api::group_resource& type, std::string_view) const override {
    auto found = find(type, {});
    return found ? std::vector{found} : std::vector<api::object_ptr>();
  }
};

/// The worst order for code that searches an old list for the items of a new one.
void reverse_lists(json::value& value) {
  if (auto* members = value.if_object())
    for (auto& member : *members)
      reverse_lists(member.value());
  auto* items = value.if_array();
  if (!items) return;
  std::reverse(items->begin(), items->end());
  for (auto& item : *items)
    reverse_lists(item);
}

json::object with_reversed_lists(json::value body) {
  reverse_lists(body);
  return std::move(body.as_object());
}

/// Leaves the stored form in `body` and returns whether the write is accepted.
bool write_object(stopwatch& watch, const schema::descriptor& type, const std::string& subresource, json::object& body,
                  const api::object* old) {
  static const busy_namespace view;
  static const strategy::random_source random = [] { return std::uint64_t{7}; };
  api::notes notes;
  const pipeline::write_context ctx{type,
                                    subresource,
                                    type.namespaced ? "a" : "",
                                    old ? "a" : "",
                                    {"user", {}},
                                    true,
                                    start_of_year,
                                    random,
                                    view,
                                    &notes,
                                    {},
                                    {},
                                    true};
  const auto verb = !old ? "create" : subresource.empty() ? "update" : subresource;
  watch.skip();
  bool accepted = pipeline::begin(ctx, body, old).has_value();
  watch.lap(verb + ": defaults");
  accepted = accepted && pipeline::mutate(ctx, body, old).has_value();
  watch.lap(verb + ": admission", pipeline::references_of(ctx, body, old));
  if (!accepted) return false;
  pipeline::prepare(ctx, body, old);
  watch.lap(verb + ": strategy");
  accepted = pipeline::check(ctx, body, old).has_value();
  watch.lap(verb + ": validation", api::fit_warnings(notes.warnings));
  if (accepted) watch.lap(verb + ": quota", pipeline::charge(ctx, body, old));
  return accepted;
}

api::object_table table_with(const api::object_ptr& object) {
  api::object_table table;
  table.put(object);
  return table;
}

api::object_ptr sample_object(std::string_view group, std::string_view plural) {
  auto body = sample_of(*schema::registry::builtin().find(group, "v1", plural));
  if (plural == "pods")
    body["status"] = json::parse(
        R"({"phase":"Running","podIP":"10.2.0.1","podIPs":[{"ip":"10.2.0.1"}],"conditions":[{"type":"Ready","status":"True"}]})");
  return api::object::make(std::move(body));
}

void run_kubelet(stopwatch& watch, const api::object_ptr& pod) {
  auto config = api::object::parse(R"({"metadata":{"name":"a"},"data":{"n0":"YQ=="}})");
  const node::object_source source{
      [&](std::string_view) { return config; }, [&](std::string_view) { return config; }, {}};
  watch.lap("kubelet: admission", node::refuse(*pod, {}), node::references_of(*pod), node::tokens_needed(*pod));
  watch.lap("kubelet: sandbox", node::sandbox_config_of(*pod, 0, {}, "/logs"), node::hosts_file(*pod, {}, "local", ""));
  const auto places = node::volume_places(*pod, "/pod");
  for (auto& volume : api::list_at(pod->spec(), {"volumes"}))
    if (node::has_content(volume.as_object())) (void)node::volume_content(*pod, volume.as_object(), source, {}, {});
  watch.lap("kubelet: volumes");
  for (auto& container : node::containers_of(*pod)) {
    node::container_inputs inputs;
    if (auto environment = node::environment_of(*pod, container.spec, source, {})) inputs.env = environment->variables;
    if (places) (void)node::volume_mounts(container.spec, *places, node::lookup_in(inputs.env));
    (void)node::container_config_of(*pod, container, std::move(inputs));
  }
  watch.lap("kubelet: containers");
  auto record = node::record_of(*pod);
  record.sandbox_id = "s";
  record.sandbox_ready = true;
  watch.lap("kubelet: plan", node::plan_pod(*pod, record, start_of_year));
  watch.lap("kubelet: status", node::pod_status(*pod, record, start_of_year));
}

void run_workload_controller(const api::object_ptr& object) {
  using namespace controllers;
  const auto own = table_with(object), nodes = table_with(sample_object("", "nodes"));
  const api::object_table none;
  const auto key = object->key();
  const auto kind = object->kind();
  const auto now = start_of_year + std::chrono::minutes(2);
  daemon_backoff backoff;
  job_memory jobs;
  if (kind == "Deployment") (void)plan_deployment({own, none, none}, key, now);
  if (kind == "ReplicaSet") (void)plan_replica_set({own, none}, key, now);
  if (kind == "ReplicationController") (void)plan_replication_controller({own, none}, key, now);
  if (kind == "StatefulSet") (void)plan_stateful_set({own, none, none, none}, key, now);
  if (kind == "DaemonSet") (void)plan_daemon_set({own, none, nodes, none}, key, backoff, now);
  if (kind == "Job") (void)plan_job({own, none}, key, jobs, now);
  if (kind == "CronJob") (void)plan_cron_job({own, none, {}}, key, now);
  if (kind == "PodDisruptionBudget") (void)plan_disruption_budget({own, none, none, none, none, none}, key, now);
  if (kind == "ResourceQuota") (void)plan_resource_quota({own, {}}, key, now);
  if (kind == "ClusterRole") (void)plan_role_aggregation(own, key);
  if (kind == "ResourceClaim") (void)plan_resource_claim({none, own, none}, key);
  if (kind != "Pod") return;
  (void)plan_ephemeral_claims(own, none, key);
  (void)plan_pod_resource_claims({own, none, none}, key);
}

void run_service_handlers(stopwatch& watch, const api::object_ptr& object) {
  const auto kind = object->kind();
  const auto service = kind == "Service" ? object : sample_object("", "services");
  const auto pod = kind == "Pod" ? object : sample_object("", "pods");
  const auto slice = kind == "EndpointSlice" ? object : sample_object("discovery.k8s.io", "endpointslices");
  const auto all = table_with(service), pods = table_with(pod);
  const api::object_table none;
  watch.lap("endpoint controllers", controllers::plan_endpoints({all, pods, none}, service->key(), start_of_year),
            controllers::plan_endpoint_slices({all, pods, none, none}, service->key(), start_of_year));
  watch.lap("proxy", services::routes_of(*service, {slice}, {.node = "a"}));
  watch.lap("dns", services::dns_service_of(*service, {slice}));
  if (kind != "Endpoints") return;
  auto manual = service->body();
  api::erase_at(manual, {"spec", "selector"});
  watch.lap("endpoint mirroring",
            controllers::plan_mirrored_endpoints({table_with(api::object::make(manual)), table_with(object), none},
                                                 object->key(), start_of_year));
}

void run_network_policy(stopwatch& watch, const api::object_ptr& object) {
  const auto pod = sample_object("", "pods");
  network_policy::planner plan;
  plan.put(network_policy::input::own_pods, pod->key(), pod);
  plan.put(network_policy::input::peers, pod->key(), pod);
  plan.put(network_policy::input::policies, object->key(), object);
  watch.lap("network policy", plan.take(true));
}

void run_ingress(stopwatch& watch, const api::object_ptr& object) {
  const auto secret =
      api::object::parse(R"({"metadata":{"namespace":"a","name":"n0"},"data":{"tls.crt":"YQ==","tls.key":"YQ=="}})");
  auto body = object->body();
  api::erase_at(body, {"spec", "ingressClassName"});
  const auto copy = ingress::served_copy(*api::object::make(std::move(body)),
                                         table_with(api::object::make(ingress::own_class(true))), table_with(secret));
  const auto translated =
      ingress::translate(table_with(api::object::make(copy.value())), table_with(sample_object("", "services")), {},
                         [](std::string_view text) { return std::string(text); });
  watch.lap("ingress");
  watch.lap("haproxy", net::haproxy::configure({}, translated.table));
}

void run_consumers(stopwatch& watch, const schema::descriptor& type, const api::object_ptr& object) {
  const auto kind = object->kind();
  watch.skip();
  watch.lap("table", printing::table_of_event(type.storage_kind, object->body(),
                                              {.now = start_of_year, .shown = kinds::of(type.storage_kind).columns},
                                              printing::head::with_columns));
  controllers::owner_graph graph;
  controllers::absent_owners absent;
  graph.put(type.storage, object);
  for (auto& owner : controllers::plan_garbage({graph, absent}, object->uid()).verify)
    absent.add(owner, object->ns());
  watch.lap("garbage collector", controllers::plan_garbage({graph, absent}, object->uid()));
  run_workload_controller(object);
  watch.lap("controller");
  if (kind == "NetworkPolicy") run_network_policy(watch, object);
  if (kind == "Ingress") run_ingress(watch, object);
  if (kind == "Pod" || kind == "Service" || kind.starts_with("Endpoint")) run_service_handlers(watch, object);
  scheduling::node_info host("a");
  if (kind == "Node") host.set_object(object);
  if (kind == "Pod") {
    const auto pod = scheduling::make_pod_info(object);
    host.add(pod);
    host.remove(*pod);
  }
  watch.lap("scheduler");
  if (kind == "Pod") run_kubelet(watch, object);
}

} // namespace

costs cost_of_handling(const schema::descriptor& type, const json::object& body) {
  stopwatch watch;
  const auto sent = pipeline::to_stored(type, body);
  auto stored = sent;
  bool accepted = write_object(watch, type, "", stored, nullptr);
  if (auto* status = sent.if_contains("status")) stored["status"] = *status;
  const auto object = api::object::make(stored, 1);
  // Finalizers have stricter rules while an object is being deleted.
  auto deleting = object->body();
  api::set_at(deleting, {"metadata", "deletionTimestamp"}, "2026-01-01T00:00:00Z");
  const auto old = api::object::make(deleting);
  for (const std::string subresource : {"", "status", "ephemeralcontainers", "resize"}) {
    if (!subresource.empty() && !type.find_subresource(subresource)) continue;
    auto changed = with_reversed_lists(deleting);
    const bool valid = write_object(watch, type, subresource, changed, old.get());
    if (subresource == "status" && sent.contains("status")) accepted = accepted && valid;
  }
  if (accepted) run_consumers(watch, type, object);
  return watch.laps;
}

costs cost_of_custom_resource(const schema::descriptor& type, const json::object& body) {
  stopwatch watch;
  auto stored = type.custom->conform(body).value().body;
  watch.lap("pruning and defaults");
  if (!write_object(watch, type, "", stored, nullptr)) return watch.laps;
  managed_fields::track({"creator", "", start_of_year}, type, nullptr, stored);
  watch.lap("managed fields");
  auto changed = with_reversed_lists(stored);
  write_object(watch, type, "", changed, api::object::make(stored, 1).get());
  const auto reversed = json::serialize(with_reversed_lists(body));
  watch.skip();
  watch.lap("apply",
            pipeline::apply_configuration({{"applier", "", start_of_year}, reversed, "", true}, type, &stored));
  return watch.laps;
}

costs cost_of_merging(const schema::descriptor& type, const json::object& body) {
  const auto text = json::serialize(body), reversed = json::serialize(with_reversed_lists(body));
  const auto sample = json::serialize(sample_of(type));
  const auto replacement = R"([{"op":"replace","path":"","value":)" + reversed + "}]";
  stopwatch watch;
  auto decoded = schema::decode(schema::body_format::json, text, type.gvk, schema::field_validation::warn);
  watch.lap("decode");
  if (!decoded) return watch.laps;
  auto stored = pipeline::to_stored(type, decoded->body);
  managed_fields::track({"creator", "", start_of_year}, type, nullptr, stored);
  auto changed = with_reversed_lists(stored);
  managed_fields::track({"updater", "", start_of_year}, type, &stored, changed);
  watch.lap("managed fields");
  const auto old = api::object::make(decoded->body);
  for (auto format : {pipeline::json_patch_type, pipeline::merge_patch_type, pipeline::strategic_patch_type}) {
    auto& patch = format == pipeline::json_patch_type ? replacement : reversed;
    watch.lap(std::string(format), pipeline::apply_patch(format, patch, *old, *type.type, type.gvk, ""));
  }
  auto applied = pipeline::apply_configuration({{"applier", "", start_of_year}, reversed, "", true}, type, &stored);
  watch.lap("apply");
  if (applied)
    watch.lap("apply that removes",
              pipeline::apply_configuration({{"applier", "", start_of_year}, sample, "", true}, type, &applied->body));
  return watch.laps;
}

} // namespace troupe::policies::scaling
